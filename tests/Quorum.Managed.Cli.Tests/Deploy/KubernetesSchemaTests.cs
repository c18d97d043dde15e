using k8s;
using k8s.Models;
using YamlDotNet.Core;

namespace Quorum.Managed.Cli.Tests;

/// <summary>
/// The manifests of deploy against the types of Kubernetes' own API, as its C# client has them: every field exists, and
/// every value has the field's type.
/// </summary>
public sealed class KubernetesSchemaTests
{
    private static IEnumerable<string> Manifests => DeployFiles.In("kubernetes", "*.yaml");

    [TestCaseSource(nameof(Manifests))]
    public void Every_field_is_one_of_the_api(string file)
    {
        object manifest = Load(Read(file)).Single();
        Assert.That(manifest, Is.InstanceOf<V1DaemonSet>().Or.InstanceOf<V1Pod>());
        V1PodSpec pod = manifest is V1DaemonSet set ? set.Spec.Template.Spec : ((V1Pod)manifest).Spec;
        Assert.That(pod.Containers, Is.Not.Empty);
    }

    // The check is worth something only if it refuses what the API server would refuse or ignore.
    [TestCase("readinessProbe:", "readinesProbe:")]
    [TestCase("hostPath:", "hostpath:")]
    [TestCase("mountPath:", "mountpoint:")]
    [TestCase("periodSeconds: 5", "periodSeconds: often")]
    [TestCase("readOnlyRootFilesystem: true", "readOnlyRootFilesystem: perhaps")]
    [TestCase("drop: [ALL]", "dropp: [ALL]")]
    [Category(Lane.Slow)]
    public void A_misspelt_field_or_a_value_of_another_type_is_refused(string text, string mutant)
    {
        foreach (string file in Manifests)
        {
            string manifest = Read(file);
            Assert.That(manifest, Does.Contain(text));
            Assert.That(
                () => Load(manifest.Replace(text, mutant, StringComparison.Ordinal)),
                Throws.InstanceOf<YamlException>(),
                file);
        }
    }

    private static List<object> Load(string yaml) => KubernetesYaml.LoadAllFromString(yaml, strict: true);

    private static string Read(string file) => File.ReadAllText(Path.Combine(DeployFiles.Folder, file));
}
