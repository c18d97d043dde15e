using System.CommandLine;
using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>
/// The files of samples/Container, and the pages' lines for containers. tests/rigs/nodes runs them, but neither with
/// SELinux nor with Podman 4.
/// </summary>
public sealed partial class ContainerSampleTests
{
    private const string Guide = "docs/containers.md";
    private const string Quadlet = "samples/Container/billing.container";
    private const string Compose = "samples/Container/compose.yaml";

    // Before you add a key, look for it in podman-systemd.unit(5) of Podman 4.9.
    private static readonly string[] KeysOfPodman4 =
    [
        "AddCapability", "ContainerName", "Environment", "Exec", "Image", "Network", "PodmanArgs", "RunInit",
        "SecurityLabelDisable", "Volume",
    ];

    // Quadlet makes no unit of a file with an unknown key.
    [Test]
    public void Quadlet_file_and_the_lines_to_append_have_only_keys_of_Podman_4()
    {
        string lines = Read(Quadlet).Split("[Container]")[1] + Read(Guide).Split("## Filesystem sockets")[0];
        Assert.That(Key().Matches(lines).Select(static key => key.Value).Distinct(), Is.EquivalentTo(KeysOfPodman4));
    }

    [TestCase(Quadlet, "\nSecurityLabelDisable=true\n")]
    [TestCase(Compose, "\n    security_opt: [label=disable]\n")]
    public void File_disables_the_label_and_warns_of_relabelling(string file, string line) =>
        Assert.That(Read(file), Does.Contain(line).And.Contain("Never add :z or :Z"));

    [TestCase("README.md")]
    [TestCase(Guide)]
    [TestCase("deploy/Containerfile")]
    [TestCase("samples/Callbacks/README.md")]
    [TestCase("samples/Libquorum/README.md")]
    public void Command_line_disables_the_label_and_its_page_warns_of_relabelling(string file)
    {
        string text = Read(file);
        Assert.That(
            RunLine().Matches(text).Select(static line => line.Value),
            Is.Not.Empty.And.All.Contains("--security-opt label=disable"));
        Assert.That(text, Does.Contain(":z"));
    }

    [TestCase(Quadlet)]
    [TestCase(Compose)]
    public void File_warns_beside_its_volumes_of_a_disk_that_only_one_node_may_mount(string file) =>
        Assert.That(Read(file).Split("/dev/shm:/dev/shm")[1], Does.Contain("a disk that only one node may mount"));

    // Compose 1 and podman-compose refuse a second document, and "docker stack" silently drops it.
    [Test]
    public void Compose_file_is_one_document() => Assert.That(Read(Compose), Does.Not.Contain("\n---"));

    [TestCase(Quadlet, "\nAddCapability=KILL\n")]
    [TestCase(Compose, "\n    cap_add: [KILL]\n")]
    public void Container_keeps_the_right_to_kill(string file, string line) =>
        Assert.That(Read(file), Does.Contain(line));

    [TestCase("samples/Container/Dockerfile")]
    [TestCase(Guide)]
    public void Container_ends_with_its_lead_and_the_units_take_that_for_a_clean_stop(string file)
    {
        MatchCollection lines = ExecLine().Matches(Read(file).Replace("\",\"", " ", StringComparison.Ordinal));
        Assert.That(lines, Is.Not.Empty);
        foreach (Match line in lines)
        {
            ParseResult result = DeployFiles.Parse([.. line.Value.Split(' '), "/service.sh"]);
            Assert.That(result.GetValue<bool>("--restart"), Is.False, line.Value);
            string clean = $"\nSuccessExitStatus={result.GetValue<int?>("--lost-exit-code")} ";
            string[] units = [Read(Quadlet), Read("samples/Container/billing.service")];
            Assert.That(units, Has.All.Contains(clean).And.All.Contains("\nRestart=always\n"));
        }
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Root, file));

    // At the start of a line, or of a piece of code within a sentence.
    [GeneratedRegex("(?<=^|`)[A-Z][a-z][A-Za-z]*(?==[^`])", RegexOptions.Multiline)]
    private static partial Regex Key();

    [GeneratedRegex("(?:docker|podman) run [^`\n]*/dev/shm[^`\n]*")]
    private static partial Regex RunLine();

    [GeneratedRegex(@"exec(?: --[\w=-]+)+ --")]
    private static partial Regex ExecLine();
}
