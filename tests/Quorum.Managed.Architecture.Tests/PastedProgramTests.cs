using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// Each example of the codec and the transport is pasted into the Program.cs of a project that has only that package.
/// </summary>
[Parallelizable]
[Category(Lane.Slow)]
public sealed class PastedProgramTests
{
    [TestCase("Quorum.Managed.Protocol")]
    [TestCase("Quorum.Managed.Ipc")]
    public async Task Each_example_of_the_readme_prints_what_the_text_below_it_says(string package)
    {
        string[] examples = PackageFeed.Read($"src/{package}/README.md").Split("```csharp\n")[1..];
        Assert.That(examples, Is.Not.Empty);
        await using QuorumSimulator simulator = await WarmSimulator.StartAsync();
        foreach ((int index, string example) in examples.Index())
        {
            string[] codeAndText = example.Split("```", 2);
            string name = $"Pasted.{package}.Example{index}";
            string project = await PackageFeed.WriteProjectAsync(
                name, codeAndText[0], PackageFeed.Reference(package), warningsAreErrors: true);
            await PackageFeed.BuildAsync(project);
            string output = await PackageFeed.RunAsync(
                Urgent.Command("dotnet", $"{project}/out/{name}.dll", simulator.Address.Value));
            Assert.That(codeAndText[1], Does.Contain($"prints `{output.TrimEnd()}`"));
        }
    }
}
