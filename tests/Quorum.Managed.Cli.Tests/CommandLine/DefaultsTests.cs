using System.CommandLine;
using System.Runtime.CompilerServices;
using Quorum.Managed.Gateway;

namespace Quorum.Managed.Cli.Tests;

// What the programs make of a command line without options. Other tests give their own times, so that a busy machine
// cannot fail them. These tests read private members, because measuring a time cannot show that it is exact.
public sealed class DefaultsTests
{
    [TestCase("", 8, 80, 8)]
    [TestCase("--leader a", 8, 80, 8)]
    [TestCase("--strict", 1, 80, 8)]
    [TestCase("--grace 30s", 30, 30, 30)]
    [TestCase("--stop-grace 5m", 8, 300, 300)]
    public void Exec_has_the_documented_times(
        string given, int grace, int stopGrace, int leftoverGrace) => Assert.Multiple(() =>
    {
        ExecCommand exec = CreateExec();
        ExecOptions options = OptionsOf(exec, CommandOf(exec).Parse($"{given} -- sleep"));
        Assert.That(options.Grace.TotalSeconds, Is.EqualTo(grace));
        Assert.That(options.StopGrace.TotalSeconds, Is.EqualTo(stopGrace));
        Assert.That(options.LeftoverGrace.TotalSeconds, Is.EqualTo(leftoverGrace));
        Assert.That(options.MaxStaleness.TotalSeconds, Is.EqualTo(2));
        Assert.That(options.Settle, Is.EqualTo(TimeSpan.Zero));
        Assert.That(options.Timeout, Is.Null);
    });

    [Test]
    public async Task Monitor_of_exec_and_wait_has_the_documented_times()
    {
        Command command = new("wait");
        MonitorArguments arguments = new(command, DaemonArguments.ForQuorum(command), "");
        await using QuorumMonitor monitor = arguments.Create(command.Parse(""), Assert.Fail, strict: true);
        QuorumMonitorOptions options = OptionsOf(monitor);
        Assert.Multiple(() =>
        {
            Assert.That(options.MaxStaleness.TotalSeconds, Is.EqualTo(2));
            Assert.That(options.LeaseMargin.TotalMilliseconds, Is.EqualTo(100));
            Assert.That(options.RecoverySettleTime, Is.Null);
            Assert.That(options.Connection.ConnectTimeout.TotalSeconds, Is.EqualTo(5));
        });
    }

    [Test]
    public void Command_waits_5_s_for_an_answer() => Assert.Multiple(static () =>
    {
        Command command = new("check");
        QuorumConnectionOptions options = DaemonArguments.ForAnswer(command).Connection(command.Parse(""));
        Assert.That(options.ConnectTimeout.TotalSeconds, Is.EqualTo(5));
        Assert.That(options.RequestTimeout.TotalSeconds, Is.EqualTo(5));
    });

    [Test]
    public void Gateway_has_the_documented_defaults() => Assert.Multiple(static () =>
    {
        ParseResult result = GatewayArguments.CreateRoot(out GatewayArguments arguments).Parse("");
        GatewayOptions options = arguments.Read(result);
        Assert.That(options.Listen.Single().EndPoint?.ToString(), Is.EqualTo("127.0.0.1:9764"));
        Assert.That(options.Assurance, Is.Null, "each output has its own default");
        Assert.That(options.MaxStaleness.TotalSeconds, Is.EqualTo(2));
        Assert.That(options.LeaseMargin.TotalMilliseconds, Is.EqualTo(100));
        Assert.That(options.Interval.TotalSeconds, Is.EqualTo(5));
        Assert.That(options.OnChangeTimeout.TotalSeconds, Is.EqualTo(10));
    });

    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    private static extern ExecCommand CreateExec();

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_command")]
    private static extern ref Command CommandOf(ExecCommand exec);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "Options")]
    private static extern ExecOptions OptionsOf(ExecCommand exec, ParseResult result);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_options")]
    private static extern ref QuorumMonitorOptions OptionsOf(QuorumMonitor monitor);
}
