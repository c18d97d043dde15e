using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cpg;

/// <summary>
/// What kills, freezes or confuses daemons (protocol-docs/cpg.md, "What harms the cluster"), tried through this library
/// on real ones. Afterwards the daemons must be the same, and answer.
/// </summary>
[TestFixture(ClusterIpc.SharedMemory)]
[TestFixture(ClusterIpc.Socket)]
[NotWith(Surroundings.Bullseye, "Groups need corosync 3.1.6.")]
public sealed class HarmlessTests(ClusterIpc ipc) : CorosyncFixture
{
    private CorosyncCluster _cluster = null!;
    private int[] _daemons = null!;

    private CorosyncNode Node => _cluster.Node(1);

    [OneTimeSetUp]
    public async Task StartCluster()
    {
        _cluster = await CorosyncCluster.StartAsync(new() { Nodes = 2, Ipc = ipc, SharedMemorySize = "1g" });
        _daemons = [.. _cluster.Nodes.Select(static node => node.Pid)];
    }

    [TearDown]
    public void CheckThatEachDaemonStillDelivers()
    {
        foreach (CorosyncNode node in _cluster.Nodes)
        {
            using ManagedMember member = new(node.Network, "afterwards");
            member.Send("alive"u8);
            Wait.Until(
                () =>
                {
                    member.Pump();
                    return member.Has("alive");
                },
                "a message");
        }

        Assert.That(_cluster.Nodes.Select(static node => node.Pid), Is.EqualTo(_daemons));
    }

    [OneTimeTearDown]
    public async Task StopCluster()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    [Test]
    public async Task Message_that_is_too_long_is_refused_with_the_limit()
    {
        using ManagedMember member = new(Node.Network, "sizes");
        foreach (int size in new[] { CpgConnection.MaxMessageLength + 1, 2_000_000 })
        {
            ArgumentException e = Assert.Throws<ArgumentException>(() => member.Send(new byte[size]))!;
            Assert.That(e.Message, Does.Contain("1047552"));
            await Assert.ThrowsAsync<ArgumentException>(async () => await member.Connection.SendAsync(new byte[size]));
            Assert.Throws<ArgumentException>(() => member.Connection.SendAll([new byte[size]]));
        }

        Assert.Throws<ArgumentException>(() => member.Connection.SendAll([new byte[600_000], new byte[600_000]]));
        Assert.Throws<ArgumentException>(() => member.Connection.SendAll(new ReadOnlyMemory<byte>[1001]));
        Assert.Throws<ArgumentException>(() => member.Connection.SendAll([]));
    }

    [Test]
    public async Task Message_beyond_the_limit_of_groups_is_refused_despite_MaxMessageSize()
    {
        await using CpgConnection connection = ManagedMember.Connect(Node.Network, new() { MaxMessageSize = 8 << 20 });
        await connection.JoinAsync("rings");
        Assert.Throws<ArgumentException>(() => connection.Send(new byte[2_000_000]));
    }

    [TestCase("")]
    [TestCase("a\0b")]
    [TestCase("\0")]
    public void Name_that_harms_is_refused(string name) => AssertRefused(name);

    [Test]
    public void Name_that_is_too_long_is_refused() => AssertRefused(new string('n', 128));

    [Test]
    public void Connection_joins_once_and_a_new_one_joins_at_once()
    {
        for (int i = 0; i < 20; i++)
        {
            using ManagedMember member = new(Node.Network, "again");
            Assert.Throws<InvalidOperationException>(() => member.Connection.Join("again"));
            member.Leave();
            Assert.Throws<InvalidOperationException>(() => member.Connection.Join("again"));
            Assert.Throws<InvalidOperationException>(() => member.Connection.Join("other"));
            Assert.Throws<InvalidOperationException>(() => member.Connection.Leave());
        }

        using CpgConnection connection = ManagedMember.Connect(Node.Network);
        Wait.Until(() => connection.GetMembers("again").Count == 0, "the last one's departure");
    }

    [Test]
    public async Task Members_of_one_process_have_numbers_of_their_own()
    {
        await using CpgConnection first = ManagedMember.Connect(Node.Network);
        await using CpgConnection second = ManagedMember.Connect(Node.Network);
        await using CpgConnection third = ManagedMember.Connect(Node.Network, new() { ProcessId = (uint)Environment.ProcessId });
        await first.JoinAsync("numbers");
        second.Join("numbers");
        Assert.That(first.Self!.Value.ProcessId, Is.EqualTo((uint)Environment.ProcessId));
        Assert.That(second.Self!.Value.ProcessId, Is.GreaterThan(int.MaxValue));
        Assert.That(first.GetMembers("numbers"), Is.EquivalentTo(new[] { first.Self, second.Self }));
        QuorumException e = Assert.Throws<QuorumException>(() => third.Join("numbers"))!;
        Assert.That(e.Error, Is.EqualTo(CorosyncError.Exist));
        Assert.Throws<ObjectDisposedException>(() => third.GetMembers("numbers"));
    }

    // As in two containers of a host.
    [Test]
    public async Task Processes_that_both_have_pid_1_are_told_apart()
    {
        string[] command =
        [
            "unshare", "--pid", "--fork", "--kill-child", "--mount-proc",
            "dotnet", Path.Combine(AppContext.BaseDirectory, "Quorum.Managed.TestPeer.dll"), "member", "containers",
        ];
        await using NodeProcess first = Node.Start(command);
        await using NodeProcess second = Node.Start(command);
        foreach (NodeProcess process in new[] { first, second })
        {
            await process.ReadUntilAsync(
                static line => line == "joined", Patience);
        }

        await using CpgConnection connection = ManagedMember.Connect(Node.Network);
        uint[] numbers = [.. connection.GetMembers("containers").Select(static member => member.ProcessId)];
        Assert.That(numbers, Has.Length.EqualTo(2).And.Unique.And.All.GreaterThan(int.MaxValue));
    }

    // All at once, so that each sees room for itself at first.
    [Test]
    public async Task Group_never_keeps_more_than_its_most_members()
    {
        const int Tried = CpgConnection.MaxMembers + 12;
        CpgConnection[] connections = [.. Enumerable.Range(0, Tried)
            .Select(i => ManagedMember.Connect(_cluster.Node(1 + (i % 2)).Network))];
        try
        {
            await Parallel.ForAsync(0, CpgConnection.MaxMembers - 8, async (i, token) =>
                await connections[i].JoinAsync("full", token));
            Task<QuorumException?>[] joins = [.. connections[(CpgConnection.MaxMembers - 8)..].Select(static connection =>
                Task.Run(async () =>
                {
                    try
                    {
                        await connection.JoinAsync("full");
                        return null;
                    }
                    catch (QuorumException e)
                    {
                        return e;
                    }
                }))];
            QuorumException?[] refused = [.. (await Task.WhenAll(joins)).Where(static e => e is not null)];
            Assert.That(refused, Has.Length.GreaterThanOrEqualTo(12));
            Assert.That(refused.Select(static e => e!.Error), Is.All.EqualTo(CorosyncError.NoSpace));
            await using CpgConnection last = ManagedMember.Connect(Node.Network);
            Wait.Until(
                () => last.GetMembers("full").Count == Tried - refused.Length, "the departure of those who were too many");
        }
        finally
        {
            Array.ForEach(connections, static connection => connection.Dispose());
        }
    }

    [Test]
    public async Task Storm_of_many_senders_loses_nothing()
    {
        const int Senders = 4;
        const int Each = 600;
        int[] sizes = [0, 100, 20_000, 500_000];
        ManagedMember[] members = [.. Enumerable.Range(0, Senders)
            .Select(i => new ManagedMember(_cluster.Node(1 + (i % 2)).Network, "storm"))];
        await Task.WhenAll(members.Select((member, sender) => Task.Run(async () =>
        {
            ReadOnlyMemory<byte>[] many = [new byte[10], new byte[100], new byte[1000]];
            for (int i = 0; i < Each; i++)
            {
                byte[] message = new byte[i % 50 == 0 ? sizes[3] : sizes[i % 3]];
                if (i % 3 == 0)
                {
                    member.Send(message);
                }
                else if (i % 3 == 1)
                {
                    await member.Connection.SendAsync(message);
                }
                else
                {
                    await member.Connection.SendAllAsync(many);
                }

                member.Pump();
            }
        })));
        const int Total = Senders * ((Each / 3 * 2) + (Each / 3 * 3));
        Wait.Until(
            () =>
            {
                Array.ForEach(members, static member => member.Pump());
                return Array.TrueForAll(members, static member => Messages(member).Length >= Total);
            },
            "all messages");
        string[] told = [.. members.Select(static member => string.Join('\n', Messages(member)))];
        Assert.That(told, Is.All.EqualTo(told[0]));
        Array.ForEach(members, static member => member.Dispose());
    }

    // Each message either throws or is delivered.
    [Test]
    public async Task Send_during_a_leave_throws_or_is_delivered()
    {
        for (int round = 0; round < 20; round++)
        {
            using ManagedMember member = new(Node.Network, "leaving");
            int sent = 0;
            Task[] senders = [.. Enumerable.Range(0, 3).Select(_ => Task.Run(async () =>
            {
                while (true)
                {
                    try
                    {
                        await member.Connection.SendAsync("message"u8.ToArray());
                        Interlocked.Increment(ref sent);
                    }
                    catch (InvalidOperationException)
                    {
                        return;
                    }
                }
            }))];
            Wait.Until(() => Volatile.Read(ref sent) > 10, "some messages");
            member.Leave();
            await Wait.ForAsync(Task.WhenAll(senders));
            Wait.Until(
                () =>
                {
                    member.Pump();
                    return member.Members == 0 && member.Lines.Count > 1;
                },
                "the own departure");
            Assert.That(Messages(member), Has.Length.EqualTo(sent));
        }
    }

    [Test]
    public async Task Message_waits_while_the_ring_is_full_and_was_not_sent_when_the_wait_ends()
    {
        using ManagedMember member = new(Node.Network, "waiting");
        int sent = 0;
        await _cluster.PauseAsync(1);
        try
        {
            // The daemon takes nothing. Over shared memory one message finds room, and over sockets some.
            using CancellationTokenSource cancel = new();
            Task waiting = Task.CompletedTask;
            while (waiting.IsCompleted)
            {
                await waiting;
                waiting = member.Connection.SendAsync(BitConverter.GetBytes(sent++), cancel.Token).AsTask();
            }

            await cancel.CancelAsync();
            await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(waiting));
        }
        finally
        {
            await _cluster.ContinueAsync(1);
        }

        member.Send("end"u8);
        Wait.Until(
            () =>
            {
                member.Pump();
                return member.Has("end");
            },
            "the last message");
        Assert.That(Messages(member), Has.Length.EqualTo(sent));
    }

    [Test]
    public void Long_message_of_libcpg_is_bounded_and_reported()
    {
        Requirement.Check(NativeCpg.IsAvailable ? null : "There is no libcpg.so.4 (libcpg4).", Assert.Ignore, Assert.Fail);
        using ManagedMember member = new(Node.Network, "long", new() { MaxReceivedMessageSize = 2_000_000 });
        using NativeMember native = new(_cluster.Node(2).Network, "long");
        native.Send(new byte[2_000_001]);
        native.Send(new byte[2_000_000]);
        QuorumException e = Assert.Throws<QuorumException>(() => Wait.Until(
            () =>
            {
                member.Pump();
                return false;
            },
            "the long message"))!;
        Assert.That(e.Error, Is.EqualTo(CorosyncError.TooBig));
        Assert.That(e.Message, Does.Contain("MaxReceivedMessageSize"));
        Wait.Until(
            () =>
            {
                member.Pump();
                return Messages(member).Length == 1;
            },
            "the next message");
        Assert.That(Messages(member)[0], Does.Contain(": 2000000 bytes "));
    }

    private static string[] Messages(ManagedMember member) =>
        [.. member.Lines.Where(static line => line.StartsWith("message", StringComparison.Ordinal))];

    private void AssertRefused(string name)
    {
        using CpgConnection connection = ManagedMember.Connect(Node.Network);
        Assert.Throws<ArgumentException>(() => connection.Join(name));
        Assert.Throws<ArgumentException>(() => connection.GetMembers(name));
        connection.Join("a name");
        Assert.That(connection.Group, Is.EqualTo("a name"));
    }
}
