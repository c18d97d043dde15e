using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>What a user's group refuses: sending without reading, and a corosync that loses messages.</summary>
public sealed class GroupSafeguardTests : SimulatorFixture
{
    // 63 of these messages fit the limit.
    private static readonly byte[] Large = new byte[1_000_000];

    [TestCase("Send", "Dispatch")]
    [TestCase("SendAsync", "ReadNotificationsAsync")]
    [TestCase("SendAll", "ReadNotificationsAsync")]
    [TestCase("SendAllAsync", "Dispatch")]
    public async Task Send_after_64_MB_without_reading_fails_until_an_event_is_read(string send, string read)
    {
        await using CpgConnection member = await JoinAsync(1, Name);
        for (int i = 0; i < 63; i++)
        {
            await SendAsync();
        }

        QuorumException error = (await Assert.CatchAsync<QuorumException>(SendAsync))!;
        Assert.That((error.Error, error.IsTransient), Is.EqualTo((CorosyncError.NoSpace, false)));
        Assert.That(error.Message, Does.Contain("ReadNotificationsAsync").And.Contain("DispatchFlags.All"));
        Assert.That(member.GetMembers(Name), Has.Count.EqualTo(1));
        await Assert.CatchAsync<QuorumException>(SendAsync);

        _ = read == "Dispatch"
            ? member.Dispatch(DispatchFlags.One)
            : await member.ReadNotificationsAsync().Take(1).CountAsync();
        await SendAsync();

        Task SendAsync() => send switch
        {
            "Send" => Task.Run(() => member.Send(Large)),
            "SendAsync" => member.SendAsync(Large).AsTask(),
            "SendAll" => Task.Run(() => member.SendAll([Large])),
            _ => member.SendAllAsync([Large]).AsTask(),
        };
    }

    [Test]
    public async Task Empty_messages_count_with_their_overhead()
    {
        await using CpgConnection member = await JoinAsync(1, Name);
        await Send63MBAsync(member);
        ReadOnlyMemory<byte>[] empty = new ReadOnlyMemory<byte>[1000];
        member.SendAll(empty);
        member.SendAll(empty);
        member.SendAll(empty);
        Assert.Throws<QuorumException>(() => member.SendAll(empty));
    }

    [Test]
    public async Task Messages_that_were_not_sent_do_not_count()
    {
        await using CpgConnection member = await CpgConnection.ConnectAsync(At(1));
        for (int i = 0; i < 70; i++)
        {
            Assert.Throws<InvalidOperationException>(() => member.Send(Large));
            await Assert.CatchAsync<OperationCanceledException>(
                () => member.SendAsync(Large, new(canceled: true)).AsTask());
        }

        await member.JoinAsync(Name);
        await Send63MBAsync(member);
    }

    [Test]
    public async Task Sends_that_wait_together_cannot_pass_the_limit()
    {
        await using CpgConnection member = await JoinAsync(1, Name);
        Task[] sends = [.. Enumerable.Range(0, 70).Select(_ => member.SendAsync(Large).AsTask())];
        await Task.WhenAll(sends).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.That(sends.Count(static send => send.IsCompletedSuccessfully), Is.EqualTo(63));
    }

    [Test]
    public async Task Join_on_a_corosync_before_316_is_refused([Values] bool blocks)
    {
        Refuses = static (service, _) => service == "cmap" ? CorosyncError.NotExist : null;
        await using CpgConnection member = await CpgConnection.ConnectAsync(At(1));
        QuorumException error = blocks
            ? Assert.Catch<QuorumException>(() => member.Join(Name))!
            : (await Assert.CatchAsync<QuorumException>(() => member.JoinAsync(Name).AsTask()))!;
        Assert.That((error.Error, error.IsTransient), Is.EqualTo((CorosyncError.NotSupported, false)));
        Assert.That(error.Message, Does.Contain("3.1.6"));

        await using CpgConnection other = await CpgConnection.ConnectAsync(At(1));
        Assert.That(other.GetMembers(Name), Is.Empty);
    }

    [Test]
    public async Task Join_succeeds_if_cmap_refuses_to_show_the_version()
    {
        Refuses = static (service, _) => service == "cmap" ? CorosyncError.Access : null;
        await using CpgConnection member = await JoinAsync(1, Name);
        Assert.That(member.Group, Is.EqualTo(Name));
        await Wait.UntilAsync(() => ConnectionsTo("cmap") == 0, "the end of the connection");
    }

    [TestCase("election")]
    [TestCase("lease")]
    [TestCase("list of leaders")]
    public async Task Connection_of_the_library_joins_without_asking_cmap(string user)
    {
        bool hasAsked = false;
        Refuses = (service, _) =>
        {
            hasAsked |= service == "cmap";
            return null;
        };
        CpgConnectionOptions options = At(1);
        await using CpgConnection member = user switch
        {
            "election" => await ConnectorAt(1).ConnectGroupsAsync(CancellationToken.None),
            "lease" => await CpgConnection.ConnectAsync(options with { HasPrivateGroup = true }),
            _ => await CpgConnection.ConnectAsync(options with { HasShortMessages = true }),
        };
        await member.JoinAsync(Name);
        Assert.That(hasAsked, Is.False);
    }

    [Test]
    public void Dispose_waits_5_s_for_the_last_messages_of_a_user_and_not_at_all_for_those_of_the_library()
    {
        CpgConnectionOptions options = new() { RequestTimeout = Timeout.InfiniteTimeSpan };
        Assert.That(options.LingerTime, Is.EqualTo(TimeSpan.FromSeconds(5)));
        Assert.That((options with { IsOfLibrary = true }).LingerTime, Is.EqualTo(TimeSpan.Zero));
        Assert.That((options with { HasPrivateGroup = true }).LingerTime, Is.EqualTo(TimeSpan.Zero));
        Assert.That((options with { HasShortMessages = true }).LingerTime, Is.EqualTo(TimeSpan.Zero));
    }

    private static async Task Send63MBAsync(CpgConnection member)
    {
        for (int i = 0; i < 63; i++)
        {
            await member.SendAsync(Large);
        }
    }
}
