using System.Net;
using System.Text.Json;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Cli.Tests;

/// <summary>What status says in words, and the question before a node is taken down.</summary>
public sealed class ExplanationTests
{
    [Test]
    public async Task Status_ends_with_what_it_means()
    {
        SimulatedCluster cluster = new(3);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        CommandRun run = await AskAsync(simulator, "status");
        Assert.That(run.Out, Does.EndWith("\nQuorate with 3 of 3 votes; one node may leave.\n"));

        cluster.Leave(2);
        cluster.Leave(3);
        run = await AskAsync(simulator, "status");
        Assert.That(run.Out, Does
            .Contain("\n1 of 3 votes, 1 short. node2 and node3 are absent; either one brings quorum back.\n")
            .And.Contain("corosync-quorumtool -e 1"));
    }

    [Test]
    public async Task Status_json_has_the_token_of_an_exclusive_side_alone()
    {
        SimulatedCluster cluster = new(2) { Quorum = new() { TwoNode = true } };
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        JsonElement both = await StatusAsync(simulator);
        Assert.That(both.GetProperty("exclusive").GetBoolean());
        Assert.That(both.GetProperty("fencingToken").GetUInt64(), Is.EqualTo(cluster.View(1).RingId.Sequence));

        cluster.Partition([1], [2]);
        JsonElement one = await StatusAsync(simulator);
        Assert.That(one.GetProperty("state").GetString(), Is.EqualTo("quorate"));
        Assert.That(one.GetProperty("exclusive").GetBoolean(), Is.False);
        Assert.That(one.TryGetProperty("fencingToken", out _), Is.False);
    }

    [Test]
    public async Task Unsafe_setting_is_a_problem_of_a_whole_cluster_and_is_printed_once()
    {
        SimulatedCluster cluster = new(3) { Quorum = new() { ExpectedVotes = 1 } };
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        CommandRun run = await AskAsync(simulator, "status");
        Assert.That(run.ExitCode, Is.Zero);
        Assert.That(run.Out, Does.EndWith(
            "\nQuorate with 3 of 3 votes; one node may leave.\ncorosync.conf has 'expected_votes: 1', and the nodes "
            + "have 3 votes. After a cut, a side that restarts or reloads corosync can be quorate beside the others. "
            + "Delete the line on all nodes, and run 'corosync-cfgtool -R' on one node while all are members. "
            + "See 'corosync-cmapctl quorum. nodelist.node.'.\n"));
        JsonElement problem = (await StatusAsync(simulator)).GetProperty("problems").EnumerateArray().Single();
        Assert.That(problem.GetProperty("kind").GetString(), Is.EqualTo("unsafeSetting"));
    }

    [TestCase("fe80::3%lo", 0)]
    [TestCase("FE80:0::3%lo", 0)]
    [TestCase("fe80::3", 0)]
    [TestCase("fe80::4%lo", 64)]
    [TestCase("fe80::3%77", 64)]
    public async Task Check_without_takes_an_address_as_the_file_spells_it(string word, int exitCode)
    {
        SimulatedCluster cluster = new([new(1), new(2), new(3) { Addresses = [IPAddress.Parse("fe80::3")] }]);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });

        // Every machine has this interface.
        simulator.SetKey("nodelist.node.2.ring0_addr", CmapValue.Of("fe80::3%lo"));
        CommandRun run = await AskAsync(simulator, "check", "--without", word);
        Assert.That(run.ExitCode, Is.EqualTo(exitCode), run.ToString());
    }

    [TestCase("db3.example.test", 0, "without node3")]
    [TestCase("DB3", 0, "without node3")]
    [TestCase("node1", 0, "without node1")]
    [TestCase("db3.staging.test", 64, "there is no node")]
    public async Task Check_without_takes_a_configured_host_name_unless_a_node_has_that_name(
        string word, int exitCode, string words)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        simulator.SetKey("nodelist.node.1.ring0_addr", CmapValue.Of("node1"));
        simulator.SetKey("nodelist.node.2.ring0_addr", CmapValue.Of("db3.example.test"));

        CommandRun run = await AskAsync(simulator, "check", "--without", word);

        Assert.That(run.ExitCode, Is.EqualTo(exitCode), run.ToString());
        Assert.That(run.Out + run.Error, Does.Contain(words));
    }

    // The connection that judged the stall tells of it too.
    [Test]
    [Category(Lane.Slow)]
    public async Task Status_reports_a_recent_stall()
    {
        SimulatedCluster cluster = new(3);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        cluster.Freeze(1);
        cluster.Thaw(1);
        CommandRun run = await AskAsync(simulator, "status");
        Assert.That(run.Out, Does.Contain("\ncorosync stalled for "), run.Error);
    }

    [TestCase("2", 0)]
    [TestCase("node2", 0)]
    [TestCase(".", 0)]
    [TestCase("., node2", 1)]
    [TestCase("node1 node2", 1)]
    [TestCase("1;--without;2", 1)]
    [TestCase("2,", 64)]
    [TestCase("2,2", 0)]
    [TestCase("id:2", 0)]
    [TestCase("NODE2", 0)]
    [TestCase("node2.example.com", 0)]
    [TestCase("id:node2", 64)]
    [TestCase("node9", 64)]
    [TestCase("", 64)]
    public async Task Check_without_answers_by_its_exit_code(string nodes, int exitCode)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = new SimulatedCluster(3) });
        CommandRun run = await AskAsync(simulator, ["check", "--without", .. nodes.Split(';')]);
        Assert.That(run.ExitCode, Is.EqualTo(exitCode), run.ToString());
        Assert.That(run.Out, exitCode switch
        {
            0 => Does.StartWith("Stays quorate without node"),
            1 => Is.EqualTo("Loses quorum without node1 and node2: 1 of 3 votes is left, and 2 needed.\n"),
            _ => Is.Empty,
        });
    }

    // A script reads the exit code alone: 0 about another machine would stop the wrong one.
    [TestCase("db2.prod.example.com", 0)]
    [TestCase("DB2.prod.example.com.", 0)]
    [TestCase("db2", 0)]
    [TestCase("db2.staging.example.com", 64)]
    [TestCase("db2.prod", 64)]
    [TestCase("db4", 0)]
    [TestCase("db4.prod.example.com", 0)]
    [TestCase("db1.prod.example.com", 64)]
    [TestCase("10.0.0.3", 0)]
    [TestCase("10.0.0.9", 64)]
    [TestCase("10", 64)]
    [TestCase("192.0.2.2", 0)]
    [TestCase("192.0.2.9", 64)]
    [TestCase("2001:DB8:0::4", 0)]
    public async Task Check_without_answers_for_the_node_that_was_named_alone(string name, int exitCode)
    {
        SimulatedCluster cluster = new(
        [
            new SimulatedNode(1) { Name = "db1.staging.example.com" },
            new SimulatedNode(2)
            {
                Name = "db2.prod.example.com",
                Addresses = [IPAddress.Parse("192.0.2.2"), IPAddress.Parse("198.51.100.2")],
            },
            new SimulatedNode(3) { Name = "10.0.0.3" },
            new SimulatedNode(4) { Name = "db4", Addresses = [IPAddress.Parse("2001:db8::4")] },
        ]);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        CommandRun run = await AskAsync(simulator, "check", "--without", name);
        Assert.That(run.ExitCode, Is.EqualTo(exitCode), run.ToString());
        Assert.That(run.Error, exitCode == 0
            ? Is.Empty
            : Does.Contain("db2.prod.example.com (id:2, 192.0.2.2, 198.51.100.2)"));
    }

    [Test]
    public async Task Check_without_takes_a_name_with_a_blank_for_one_node()
    {
        SimulatedCluster cluster = new([new SimulatedNode(1), new(2) { Name = "rack 1" }, new(3)]);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        CommandRun run = await AskAsync(simulator, "check", "--without", "rack 1");
        Assert.That(run.Out, Does.StartWith("Stays quorate without rack 1"), run.Error);
    }

    // An address that is the name of another node can mean either.
    [Test]
    public async Task Check_without_refuses_a_word_for_two_nodes()
    {
        SimulatedCluster cluster = new(
        [
            new SimulatedNode(1) { Name = "192.0.2.2" },
            new SimulatedNode(2) { Addresses = [IPAddress.Parse("192.0.2.2")] },
            new SimulatedNode(3),
        ]);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        CommandRun run = await AskAsync(simulator, "check", "--without", "192.0.2.2");
        Assert.That((run.ExitCode, run.Out), Is.EqualTo((64, "")));
        Assert.That(run.Error, Does.Contain("Write id:1 or id:2."));
    }

    [TestCase("check", true, ExpectedResult = 0)]
    [TestCase("check --without 2", true, ExpectedResult = 0)]
    [TestCase("check --json", false, ExpectedResult = 1)]
    [TestCase("wait", true, ExpectedResult = 0)]
    public async Task<int> Quiet_answer_prints_nothing(string command, bool isQuorate)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        simulator.Cluster.SetQuorate(isQuorate ? null : false);
        CommandRun run = await AskAsync(simulator, [.. command.Split(' '), "--quiet"]);
        Assert.That(run.Out + run.Error, Is.Empty);
        return run.ExitCode;
    }

    [Test]
    public async Task Quiet_check_without_an_answer_says_why()
    {
        CommandRun run = await CommandRun.InvokeAsync("check", "--quiet", "--endpoint", CommandRun.NoSuchEndpoint);
        Assert.That((run.ExitCode, run.Out), Is.EqualTo((2, "")));
        Assert.That(run.Error, Does.StartWith("quorum: "));
    }

    [TestCase("totem.transport", "udpu", "the transport udpu")]
    [TestCase("totem.transport", "udp", "the transport udp")]
    [TestCase("totem.crypto_cipher", "none", "no encryption (crypto_cipher)")]
    [TestCase("totem.crypto_cipher", "aes128", null)]
    public async Task Status_names_what_the_next_corosync_refuses(string key, string value, string? what)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        simulator.SetKey(key, CmapValue.Of(value));
        CommandRun run = await AskAsync(simulator, "status");
        Assert.That(run.Out, what is null
            ? Does.Not.Contain("corosync.conf has")
            : Does.Contain($"\ncorosync.conf has {what}. corosync 3.2.0 does not start"));
    }

    [TestCase(null, "corosync.conf names no cipher")]
    [TestCase(null, "corosync 3.2.0 encrypts and needs a key, unless 'corosync -v' lists 'unencrypted'.")]
    [TestCase("off", "corosync.conf has no encryption")]
    [TestCase("on", null)]
    public async Task Status_does_not_take_a_missing_cipher_for_no_encryption(string? secauth, string? line)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();

        // A value without a type hides the key of the simulator.
        simulator.SetKey("totem.crypto_cipher", default(CmapValue));
        simulator.SetKey("totem.secauth", secauth is null ? null : CmapValue.Of(secauth));
        CommandRun run = await AskAsync(simulator, "status");
        Assert.That(run.Out, line is null ? Does.Not.Contain("encrypt") : Does.Contain(line));
    }

    [Test]
    public async Task Check_without_is_not_known_where_an_option_decides()
    {
        SimulatedCluster cluster = new(5) { Quorum = new() { LastManStanding = true } };
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        CommandRun run = await AskAsync(simulator, "check", "--json", "--without", "3,4,5");
        JsonElement without = JsonElement.Parse(run.Out).GetProperty("without");
        Assert.That(run.ExitCode, Is.EqualTo(2));
        Assert.That(without.GetProperty("staysQuorate").ValueKind, Is.EqualTo(JsonValueKind.Null));
        Assert.That(without.GetProperty("explanation").GetString(), Does.Contain("last_man_standing"));
    }

    [Test]
    public void A_stall_and_lost_links_are_reported_after_the_votes()
    {
        using StringWriter writer = new() { NewLine = "\n" };
        StatusText.Write(writer, new StatusReport
        {
            Details = new StatusDetails
            {
                Stall = new StallRecord(DateTimeOffset.UtcNow.AddMinutes(-5), TimeSpan.FromSeconds(14.7)),
                Links = [new LinkStatistics(new NodeId(2), 1, null, 4)],
            },
        });
        Assert.That(writer.ToString(), Does
            .Match(@"\ncorosync stalled for 14\.7 s until \d\d:\d\d:\d\d UTC: [^\n]+\n")
            .And.EndWith("\nLink 1 to node 2 went down 3 times since corosync started.\n"));
    }

    private static async Task<JsonElement> StatusAsync(QuorumSimulator simulator) =>
        JsonElement.Parse((await AskAsync(simulator, "status", "--json")).Out);

    private static Task<CommandRun> AskAsync(QuorumSimulator simulator, params string[] command) =>
        CommandRun.InvokeAsync([.. command, "--endpoint", simulator.Endpoint]);
}
