using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

// The command as a process, because only that has the limit of its heap.
[Category(Lane.Slow)]
public sealed class LargeInputTests
{
    private readonly string _endpoint = "abstract:quorum-test-" + Guid.NewGuid().ToString("N");

    [TestCase("at 1h kill 1")]
    [TestCase("")]
    public async Task Simulate_reads_a_script_of_the_largest_size(string line)
    {
        int lines = 16 * 1024 * 1024 / (line.Length + 1);
        CommandResult end = await SimulateAsync(
            $"\"$@\" --script <(yes '{line}' 2>/dev/null | head -n {lines}) <<<quit");
        Assert.That((end.ExitCode, end.Error), Is.EqualTo((0, "")));
    }

    [Test]
    public async Task Simulate_names_the_limit_of_a_line_in_a_script()
    {
        CommandResult end = await SimulateAsync(
            "\"$@\" --script <(printf '\\nat 1h say '; yes a | head -c 16000000 | tr '\\n' ' ') <<<quit");
        Assert.That(end.ExitCode, Is.EqualTo(64), end.Error);
        Assert.That(end.Error, Does.Contain("line 2: a line can have at most 1,000,000 characters"));
    }

    [Test]
    public async Task Simulate_skips_a_typed_line_that_is_larger_than_its_heap()
    {
        CommandResult end = await SimulateAsync(
            """{ head -c 300000000 /dev/zero; printf '\nshow\nquit\n'; } | "$@" """);
        Assert.That(end.ExitCode, Is.Zero, end.Error);
        Assert.That(end.Error, Is.EqualTo("quorum: a line can have at most 1,000,000 characters.\n"));
        Assert.That(end.Output, Does.Contain("[1 2 3] quorate"));
    }

    private Task<CommandResult> SimulateAsync(string script) =>
        CommandProcess.RunInShellAsync(script, "simulate", "--endpoint", _endpoint, "--transport", "socket");
}
