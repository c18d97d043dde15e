using System.Runtime.ExceptionServices;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Asks the daemon once. A monitor's rule judges the answer: this is a monitor that ends with its first answer, and that
// takes a daemon without a record of its stalls at its word. proofTimeout: how long to try to rule out a stall after an
// error.
internal sealed class SingleQuestion(MonitorCore core, TimeSpan proofTimeout)
{
    // A change of the membership is reported in two notifications, which are at most 140 ms apart without a quorum
    // device. This time is over before the session asks a second time.
    private static readonly TimeSpan ChangeTime = TimeSpan.FromMilliseconds(300);

    private readonly Moment _start = core.Time.Now();
    private Moment? _firstLook;
    private Moment? _lastLook;
    private SingleAnswer? _answer;

    // The time limit is the caller's token, which should end after the ConnectTimeout of the options.
    // wantsMembers: if not, model V0 is enough where the statistics cannot be read.
    // waitsFor: gets the name of the service that is to blame if the time ends now.
    // The connection is closed when this returns, and only says who has answered.
    public static async Task<(SingleAnswer Answer, QuorumConnection Connection)> AskOnceAsync(
        QuorumConnectionOptions options, bool wantsMembers, Action<string> waitsFor, CancellationToken limit)
    {
        // The statistics come first: a daemon that has them is no corosync 2.x, so model V1 needs no check of its own.
        // A cmap service that does not answer leaves half of the time for the question itself.
        TimeSpan half = options.ConnectTimeout / 2;
        waitsFor(WireLimits.CmapServiceName);
        (CmapConnection? statistics, bool isSilent) =
            await ConnectStatisticsAsync(options, half, limit).ConfigureAwait(false);
        using CmapConnection? closedEvenIfUnused = statistics;
        bool hasStatistics = statistics is not null;

        // A cmap service that was silent before is asked again, for a part of the rest of the time: the daemon may have
        // been stopped until now.
        using DaemonRecords records = new(
            options,
            hasStatistics ? half : options.ConnectTimeout / 8,
            async (cmap, map, token) => Interlocked.Exchange(ref statistics, null)
                ?? await CmapConnection.ConnectAsync(cmap, map, token).ConfigureAwait(false),
            readsVotes: false);

        // If cmap was silent, the next connect may ask it for the daemon's version.
        waitsFor(isSilent ? WireLimits.CmapServiceName : WireLimits.ServiceName);
        bool v0WillDo = !wantsMembers && !hasStatistics && options.FallBackToV0 == true;
        using QuorumConnection connection = await QuorumConnection.ConnectAsync(
            options with
            {
                Model = v0WillDo ? QuorumModel.V0 : options.Model,
                AssumeModelV1 = hasStatistics || options.AssumeModelV1,
            },
            limit).ConfigureAwait(false);
        using MonitorIdentity identity = MonitorIdentity.Take("quorum");
        using MonitorCore core = new(
            new QuorumMonitorOptions { AsksOnce = true, MaxStaleness = options.ConnectTimeout },
            identity,
            new MonitorClock(),
            static _ => { });
        records.Members = () => core.Facts.Newest?.Members;
        try
        {
            SingleAnswer answer = await new SingleQuestion(core, half)
                .AskAsync(new MonitorConnection(connection, identity, records), limit).ConfigureAwait(false);
            return (answer, connection);
        }
        finally
        {
            waitsFor(records.IsUnanswered ? WireLimits.CmapServiceName : WireLimits.ServiceName);
        }
    }

    // IsSilent: cmap did not answer in time. Otherwise there are no statistics, or this process may not see them.
    public static async ValueTask<(CmapConnection? Connection, bool IsSilent)> ConnectStatisticsAsync(
        CorosyncConnectionOptions options, TimeSpan time, CancellationToken limit)
    {
        try
        {
            options = options with { ConnectTimeout = time, RequestTimeout = time };
            return (await CmapConnection.ConnectAsync(options, CmapMap.Statistics, limit).ConfigureAwait(false), false);
        }
        catch (QuorumException e)
        {
            // DaemonRecords asks again.
            return (null, RequestTimeouts.IsTimeout(e));
        }
    }

    public async Task<SingleAnswer> AskAsync(IMonitorConnection connection, CancellationToken limit)
    {
        core.Started();
        core.Connected(_start, MonitorLoop.ErrorOf(connection.QuorumType));
        try
        {
            await new MonitorSession(core, connection).RunAsync(() => (_answer = Look()) is not null, limit)
                .ConfigureAwait(false);
            return _answer!;
        }
        catch (OperationCanceledException) when (core.Current is { UnknownReason: QuorumUnknownReason.Settling } now)
        {
            // The daemon has answered "quorate", and there was no time to rule out a stall.
            return new SingleAnswer(now, core.Facts);
        }
    }

    // Returns null if there is no answer yet. This thread can be held up anywhere, and that must not look like a change
    // of the membership. So the snapshot is read after the facts, and shows at least the answer that they have. And a
    // notification is late only if it was late at the last look, because the session has read all others since.
    private SingleAnswer? Look()
    {
        bool isLate = _lastLook - _firstLook > ChangeTime;
        _lastLook = core.Time.Now();
        _firstLook ??= _lastLook;
        MonitorFacts facts = core.Facts;
        QuorumSnapshot now = core.Current;
        SingleAnswer answer = new(now, facts);
        return now.UnknownReason switch
        {
            // Nothing has to be proved, but the members are wanted.
            QuorumUnknownReason.NoQuorumProvider =>
                facts.Answer is not null && (facts.Newest is not null || isLate) ? answer : null,

            // The daemon has answered "quorate", but a stall is not ruled out yet. The next reading of its record of
            // stalls may do that, so give up only if there is an error and proofTimeout has passed.
            QuorumUnknownReason.Settling => now.Error is not null && _lastLook - _start > proofTimeout ? answer : null,
            QuorumUnknownReason.NotExclusive => answer,
            _ when now.Error is { } error => throw Rethrow(error),
            _ when facts.Answer is null => null,
            QuorumUnknownReason.None when !now.IsChanging => answer,
            _ when !isLate => null,
            _ when facts.Answer == false => answer,
            _ => now.IsChanging ? answer with { IsOfOlderRing = true } : null,
        };
    }

    private static Exception Rethrow(Exception error)
    {
        ExceptionDispatchInfo.Throw(error);
        return error;
    }
}

// IsOfOlderRing: the daemon answers "quorate", but has a newer ring than its quorum state belongs to. So the state is
// not known, whatever the snapshot says.
internal sealed record SingleAnswer(QuorumSnapshot Snapshot, MonitorFacts Facts, bool IsOfOlderRing = false);
