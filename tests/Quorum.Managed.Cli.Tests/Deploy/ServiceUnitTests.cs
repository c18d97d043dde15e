using System.CommandLine;
using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>The units of systemd.</summary>
public sealed class ServiceUnitTests
{
    private static IEnumerable<string> Units => DeployFiles.In("systemd", "*.service");

    // The gateway has tests of its own.
    private static IEnumerable<string> UnitsOfTheCommand =>
        Units.Where(static file => !file.EndsWith("quorum-gateway.service", StringComparison.Ordinal));

    [TestCaseSource(nameof(UnitsOfTheCommand))]
    public void Command_line_of_a_unit_is_one_that_the_command_takes(string file)
    {
        string[] words = ValueOf(Read(file), "ExecStart").Split(' ');
        Assert.That(words[0], Is.EqualTo("/usr/local/bin/quorum"));
        ParseResult result = DeployFiles.Parse(words[1..]);
        string command = file.Contains("wait", StringComparison.Ordinal) ? "wait" : "exec";
        Assert.That(result.CommandResult.Command.Name, Is.EqualTo(command));
    }

    [TestCase("--leader-source")]
    [TestCase("--lease-duration")]
    public void Unit_for_a_leader_passes_the_options_that_it_suggests_to_exec(string option)
    {
        string text = Read("systemd/quorum-leader@.service");
        string[] variable = text.Split('"').Single(part => part.Contains(option, StringComparison.Ordinal)).Split('=');
        string line = ValueOf(text, "ExecStart").Replace("$" + variable[0], variable[1], StringComparison.Ordinal);
        Assert.That(DeployFiles.Parse(line.Split(' ')[1..]).GetResult(option), Is.Not.Null);
    }

    // The command ends by its own limit, which has a message, before systemd ends it.
    [Test]
    public void Unit_that_waits_has_a_limit_that_is_shorter_than_systemds()
    {
        string text = Read("systemd/quorum-wait.service");
        ParseResult result = DeployFiles.Parse(ValueOf(text, "ExecStart").Split(' ')[1..]);
        double limit = double.Parse(ValueOf(text, "TimeoutStartSec"), CultureInfo.InvariantCulture);
        Assert.That(DeployFiles.TimeoutOf(result).TotalSeconds, Is.LessThan(limit));
    }

    // exec makes a control group for the program.
    [TestCase("systemd/quorum-exec@.service")]
    [TestCase("systemd/quorum-leader@.service")]
    [TestCase("systemd/quorum-notify@.service")]
    public void Unit_that_runs_exec_is_delegated(string file) =>
        Assert.That(ValueOf(Read(file), "Delegate"), Is.EqualTo("yes"));

    // exec would refuse again, every second.
    [TestCase("systemd/quorum-exec@.service")]
    [TestCase("systemd/quorum-leader@.service")]
    [TestCase("systemd/quorum-notify@.service")]
    [TestCase("../samples/Container/billing.container")]
    [TestCase("../samples/Container/billing.service")]
    public void Unit_that_runs_exec_does_not_retry_a_refusal(string file) =>
        Assert.That(ValueOf(Read(file), "RestartPreventExitStatus").Split(' '), Does.Contain("64"));

    // Only a loss of quorum is in a hurry. exec still ends before systemd ends it.
    [TestCase("systemd/quorum-exec@.service")]
    [TestCase("systemd/quorum-leader@.service")]
    [TestCase("systemd/quorum-notify@.service")]
    public void Unit_that_runs_exec_gives_its_program_time_when_a_user_stops_it(string file)
    {
        string text = Read(file);
        ParseResult result = DeployFiles.Parse(ValueOf(text, "ExecStart").Split(' ')[1..]);
        TimeSpan? grace = result.GetValue<TimeSpan?>("--stop-grace");
        Assert.That(grace, Is.GreaterThanOrEqualTo(TimeSpan.FromSeconds(30)));
        TimeSpan limit = TimeSpan.FromSeconds(double.Parse(ValueOf(text, "TimeoutStopSec"), CultureInfo.InvariantCulture));
        Assert.That(grace + TimeSpan.FromSeconds(5), Is.LessThan(limit));
    }

    // Where quorum stands for the real program, whose path must exist.
    [TestCaseSource(nameof(Units))]
    public async Task Systemd_accepts_the_unit(string file)
    {
        GeneratedTools.Require("systemd-analyze", "systemd");
        string folder = Directory.CreateTempSubdirectory("quorum-test-").FullName;
        try
        {
            string unit = Path.Combine(
                folder, Path.GetFileName(file).Replace("@", "@true", StringComparison.Ordinal));
            string text = Read(file)
                .Replace("/usr/local/bin/quorum-gateway", "/bin/true", StringComparison.Ordinal)
                .Replace("/usr/local/bin/quorum", "/bin/true", StringComparison.Ordinal)
                .Replace("/usr/local/bin/%i", "/bin/%i", StringComparison.Ordinal);
            await File.WriteAllTextAsync(unit, text);
            CommandResult result = await GeneratedTools.RunAsync("systemd-analyze", "verify", unit);
            Assert.That((result.ExitCode, result.Output, result.Error), Is.EqualTo((0, "", "")));

            await File.WriteAllTextAsync(unit, text + "\nBogus=1\n");
            CommandResult wrong = await GeneratedTools.RunAsync("systemd-analyze", "verify", unit);
            Assert.That(wrong.Error, Does.Contain("Bogus"), "the check finds nothing at all");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(DeployFiles.Folder, file));

    private static string ValueOf(string unit, string key) => unit.Split('\n')
        .Single(line => line.StartsWith(key + "=", StringComparison.Ordinal))[(key.Length + 1)..];
}
