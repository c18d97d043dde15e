using System.Runtime.Versioning;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>Each command with each result of a question to Pacemaker. The gateway's part is in its own tests.</summary>
[UnsupportedOSPlatform("windows")]
[Parallelizable]
[Category(Lane.Slow)]
public sealed class PacemakerOutcomeTests
{
    private static readonly string[] Commands =
        ["status", "status --json", "nodes", "check --without 3", "check --without 3 --services", "leaders"];

    // codes: one digit for each of Commands.
    [TestCase("Answered", "000001")]
    [TestCase("NotInstalled", "000222")]
    [TestCase("NotRunning", "000222")]
    [TestCase("Refused", "000222")]
    [TestCase("TooOld", "000222")]
    [TestCase("Silent", "000222")]
    [TestCase("OtherCluster", "000222")]
    public async Task Each_command_says_why_the_answer_of_a_used_Pacemaker_is_missing(string outcome, string codes)
    {
        await using RecordedCluster cluster = new(script: FakeCrmMon.Outcomes[outcome].Script);
        cluster.HidesTools = outcome is "NotInstalled";
        await cluster.StartControllerAsync();
        foreach ((string command, char code) in Commands.Zip(codes))
        {
            CommandResult result = await cluster.RunAsync(command);
            string said = result.Output + result.Error;
            Assert.That(result.ExitCode, Is.EqualTo(code - '0'), $"{command}: {said}");
            Assert.That(
                FakeCrmMon.Outcomes
                    .Where(one => one.Value.Words is { } words && said.Contains(words, StringComparison.Ordinal))
                    .Select(static one => one.Key),
                Is.EqualTo(outcome is "Answered" ? [] : (string[])[outcome]),
                $"{command}: {said}");
        }
    }

    // A group that an administrator has allowed is no trace of Pacemaker.
    [TestCase("NotInstalled", false)]
    [TestCase("NotRunning", false)]
    [TestCase("Refused", false)]
    [TestCase("Silent", false)]
    [TestCase("TooOld", true)]
    [TestCase("OtherCluster", true)]
    public async Task Cluster_without_Pacemaker_gets_the_answer_about_votes(string outcome, bool isSaid)
    {
        await using RecordedCluster cluster = new(script: FakeCrmMon.Outcomes[outcome].Script);
        cluster.HidesTools = outcome is "NotInstalled";
        if (RecordedCluster.Haclient is not null)
        {
            cluster.Corosync.SetKey("uidgid.gid.1654", CmapValue.Of(1u));
        }

        CommandResult result = await cluster.RunAsync("check --without 3");
        Assert.That((result.ExitCode, result.Error), Is.EqualTo((0, "")));
        Assert.That(result.Output, isSaid
            ? Does.Contain(FakeCrmMon.Outcomes[outcome].Words!)
            : Does.Match(@"\AStays quorate without node3: [^.]*\.\n\z"));
    }

    // Without a code exec waits, and says why.
    [TestCase("Answered", 0, "")]
    [TestCase("NotInstalled", 64, "--pacemaker needs crm_mon")]
    [TestCase("NotRunning", null, null)]
    [TestCase("Refused", 64, null)]
    [TestCase("TooOld", 64, null)]
    [TestCase("Silent", null, null)]
    [TestCase("OtherCluster", null, null)]
    public async Task Exec_starts_its_command_only_with_an_answer(string outcome, int? code, string? words)
    {
        await using RecordedCluster cluster = new(script: FakeCrmMon.Outcomes[outcome].Script);
        cluster.HidesTools = outcome is "NotInstalled";
        string started = Path.Combine(cluster.Folder, "started");
        await using NodeProcess exec = CommandProcess.StartUnder(
            cluster.Surroundings,
            ["exec", "--pacemaker", "--max-staleness=1m", "--endpoint", cluster.Corosync.Endpoint, "touch", started]);
        words ??= FakeCrmMon.Outcomes[outcome].Words!;
        await Wait.UntilAsync(() => exec.Error.Contains(words, StringComparison.Ordinal), words);
        if (code is not null)
        {
            Assert.That((await exec.WaitAsync(Wait.Bound)).ExitCode, Is.EqualTo(code), exec.Error);
        }

        Assert.That(File.Exists(started), Is.EqualTo(code == 0));
    }
}
