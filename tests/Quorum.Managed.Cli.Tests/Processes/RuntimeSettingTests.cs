using System.Text.Json.Nodes;

namespace Quorum.Managed.Cli.Tests;

public sealed class RuntimeSettingTests
{
    // Native AOT compiles the same settings into the binary. An environment variable would reach the user's command.
    [TestCase("quorum")]
    [TestCase("quorum-gateway")]
    public void Idle_threads_of_a_program_do_not_spin(string program)
    {
        string text = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, program + ".runtimeconfig.json"));
        JsonNode settings = JsonNode.Parse(text)!["runtimeOptions"]!["configProperties"]!;
        Assert.That((int?)settings["System.Threading.ThreadPool.UnfairSemaphoreSpinLimit"], Is.Zero);
    }
}
