namespace Quorum.Managed.Cli.Tests;

public sealed class RangeTests
{
    [TestCase("--lease-duration", "0", "between 1 ms and 600 s")]
    [TestCase("--lease-duration", "-5s", "between 1 ms and 600 s")]
    [TestCase("--lease-duration", "601", "between 1 ms and 600 s")]
    [TestCase("--lease-duration", "9999h", "between 1 ms and 600 s")]
    [TestCase("--max-staleness", "0", "between 10 ms and 3600 s")]
    [TestCase("--leader-source", "etcd", "automatic or pacemaker or election")]
    public async Task Wrong_value_is_refused_in_one_line_with_the_right_ones(string option, string value, string range)
    {
        CommandRun run = await CommandRun.InvokeAsync("exec", "--leader", "billing", option, value, "true");
        Assert.That(run.ExitCode, Is.EqualTo(64));
        Assert.That(run.Error.TrimEnd(), Does.Contain(option).And.Contain(range).And.Not.Contain("\n"));
    }
}
