using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>The command lines in the recipes of images: of deploy, of the sample and of the guide.</summary>
public sealed partial class ContainerfileTests
{
    private const string Deployed = "deploy/Containerfile";

    [Test]
    public void Entry_point_takes_the_command_that_it_is_given()
    {
        string[][] lines =
        [
            .. WordList().Matches(Read(Deployed))
                .Select(static list => JsonSerializer.Deserialize<string[]>(list.Value)!),
        ];
        Assert.That(lines, Has.Length.EqualTo(2));
        Assert.That(lines[0], Is.EqualTo((string[])["/quorum"]), "ENTRYPOINT");
        DeployFiles.Parse(lines[1]);
    }

    [Test]
    public void Health_check_reports_a_loss_at_once_and_ends_before_its_limit()
    {
        Match check = HealthCheck().Match(Read(Deployed));
        Assert.That(check.Success, "one line with --timeout and --retries");
        Assert.That(check.Groups["retries"].Value, Is.EqualTo("1"));
        string[] words = JsonSerializer.Deserialize<string[]>(check.Groups["command"].Value)!;
        Assert.That(words[0], Does.EndWith("/quorum"));
        ParseResult result = DeployFiles.Parse(words[1..]);
        Assert.That(result.CommandResult.Command.Name, Is.EqualTo("check"));
        Assert.That(
            DeployFiles.TimeoutOf(result).TotalSeconds,
            Is.LessThan(int.Parse(check.Groups["limit"].Value, CultureInfo.InvariantCulture)));
    }

    [TestCase("samples/Container/Dockerfile")]
    [TestCase("docs/containers.md")]
    public void Service_in_a_container_has_over_a_minute_for_a_planned_stop(string file)
    {
        Match exec = StopGrace().Match(Read(file));
        Assert.That(exec.Success, "a line with exec and --stop-grace");
        Assert.That(Durations.Parse(exec.Groups["time"].Value), Is.GreaterThan(TimeSpan.FromMinutes(1)));
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Root, file));

    [GeneratedRegex(@"(?<=^(?:ENTRYPOINT|CMD) )\[.*\]", RegexOptions.Multiline)]
    private static partial Regex WordList();

    [GeneratedRegex(@"\bexec\b.*--stop-grace=(?<time>\w+)", RegexOptions.ExplicitCapture)]
    private static partial Regex StopGrace();

    [GeneratedRegex(
        @"^HEALTHCHECK --interval=\d+s --timeout=(?<limit>\d+)s --retries=(?<retries>\d+) CMD (?<command>.*)$",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex HealthCheck();
}
