using System.Diagnostics;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Makes one attempt to connect a monitor. Tests replace it.
internal delegate ValueTask<IMonitorConnection> MonitorConnector(
    QuorumMonitorOptions options, MonitorIdentity identity, TimeProvider time, CancellationToken cancellationToken);

// The part of a connection that a monitor uses. Tests replace it.
internal interface IMonitorConnection : IAsyncDisposable
{
    QuorumType QuorumType { get; }

    // Whether the daemon lives in this process.
    bool IsSimulated { get; }

    // Takes the next notification if one is waiting to be read; null if none is.
    QuorumNotification? TakeNotification();

    // Completes when a notification may be waiting, or the connection has ended.
    ValueTask WaitForNotificationAsync(CancellationToken cancellationToken);

    ValueTask TrackStartAsync(CancellationToken cancellationToken);

    ValueTask<bool> GetQuorateAsync(CancellationToken cancellationToken);

    // Null if this daemon keeps no record of its stalls. Throws QuorumException if this attempt failed.
    ValueTask<StallRecord?> ReadStallAsync(CancellationToken cancellationToken);

    // Null if this daemon offers no statistics.
    ValueTask<TotemTokenState?> ReadTokenAsync(CancellationToken cancellationToken);

    ValueTask<DaemonConfiguration> ReadConfigurationAsync(bool onlyTiming, CancellationToken cancellationToken);

    // Has a pair of messages sent in each interval from now on, for a lease. Returns the newest result, and never
    // waits.
    ProofResult FollowProofs(TimeSpan interval);

    // Closes the connection to the statistics and the configuration: nothing more is wanted of them for now.
    void EndReading();
}

// A monitor's connection to the daemon. It measures its requests to the quorum service.
internal sealed class MonitorConnection : IMonitorConnection
{
    // On a busy machine it takes this long to connect to cmap and to read a record.
    private static readonly TimeSpan ShortestRead = TimeSpan.FromMilliseconds(100);

    private readonly QuorumConnection _connection;
    private readonly MonitorIdentity _monitor;
    private readonly DaemonRecords _records;
    private readonly LeaseGroups.User? _leaseGroup;
    private readonly Func<CancellationToken, ValueTask<bool>>? _askForV1;

    // Whether this daemon records its stalls; null while that is not known. corosync before 3.0.4 keeps no record,
    // which looks the same as a newer corosync that has never stalled. Model V1 is newer than the record, so a daemon
    // that has it keeps one.
    private bool? _keepsRecord;

    // The new object disposes the connection, the records and the use of the group. askForV1: asks a daemon whose
    // connection is of model V0 whether it has V1 too; null if it was asked and has not.
    public MonitorConnection(
        QuorumConnection connection,
        MonitorIdentity monitor,
        DaemonRecords records,
        Func<CancellationToken, ValueTask<bool>>? askForV1 = null,
        LeaseGroups.User? leaseGroup = null)
    {
        _connection = connection;
        _monitor = monitor;
        _records = records;
        _askForV1 = askForV1;
        _leaseGroup = leaseGroup;
        _keepsRecord = connection.Model == QuorumModel.V1 ? true : askForV1 is null ? false : null;
    }

    public QuorumType QuorumType => _connection.QuorumType;

    public bool IsSimulated => _connection.Ipc.IsSimulated;

    // All connections of one monitor share what they have read of the configuration.
    public static MonitorConnector Connector(ConfigurationReader? configuration = null)
    {
        ConfigurationReader shared = configuration ?? new(ConfigurationDetail.Votes);
        return (options, identity, time, cancellationToken) =>
            ConnectAsync(options, identity, time, shared, cancellationToken);
    }

    private static async ValueTask<IMonitorConnection> ConnectAsync(
        QuorumMonitorOptions options,
        MonitorIdentity identity,
        TimeProvider time,
        ConfigurationReader configuration,
        CancellationToken cancellationToken)
    {
        Activity? activity = QuorumTelemetry.StartConnect(identity);
        try
        {
            QuorumConnectionOptions limited = options.Connection with
            {
                // A monitor reads its events at once, and a process may have many. So the smallest rings are enough.
                MaxMessageSize = options.Connection.GivenMaxMessageSize ?? WireLimits.MinMaxMessageSize,
                RequestTimeout = options.MaxStaleness,
                FallBackToV0 = options.Connection.FallBackToV0 ?? true,
            };
            QuorumConnection connection =
                await ThisProcess.ConnectQueue.ConnectAsync(limited, cancellationToken).ConfigureAwait(false);
            activity?.SetTag("server.address", connection.Address.ToString());

            // A cmap service that hangs may use up only a part of the time in which the daemon must answer.
            TimeSpan share = options.MaxStaleness / 4;
            DaemonRecords records = new(limited, share > ShortestRead ? share : ShortestRead)
            {
                Configuration = configuration,
            };
            return new MonitorConnection(
                connection,
                identity,
                records,
                options.Connection.Model == QuorumModel.V0 ? token => ProbeModelV1Async(limited, token) : null,
                options.Assurance == QuorumAssurance.Leased
                    ? ThisProcess.LeaseGroups.Use(connection, limited, time)
                    : null);
        }
        catch (Exception e)
        {
            QuorumTelemetry.Fail(activity, e);
            throw;
        }
        finally
        {
            QuorumTelemetry.Stop(activity);
        }
    }

    private static async ValueTask<bool> ProbeModelV1Async(
        QuorumConnectionOptions options, CancellationToken cancellationToken)
    {
        using QuorumConnection connection = await QuorumConnection.ConnectAsync(
            options with { Model = QuorumModel.V1, FallBackToV0 = true, CallbacksV0 = null },
            cancellationToken).ConfigureAwait(false);
        return connection.Model == QuorumModel.V1;
    }

    public QuorumNotification? TakeNotification() => _connection.TakeNotification();

    public ValueTask WaitForNotificationAsync(CancellationToken cancellationToken) =>
        _connection.WaitForEventAsync(cancellationToken);

    public async ValueTask TrackStartAsync(CancellationToken cancellationToken) =>
        _ = await QuorumTelemetry.MeasureAsync(
            _monitor,
            "trackstart",
            isRoutine: false,
            _connection,
            static async (connection, cancellationToken) =>
            {
                await connection.TrackStartAsync(TrackFlags.Changes, cancellationToken).ConfigureAwait(false);
                return true;
            },
            cancellationToken).ConfigureAwait(false);

    public ValueTask<bool> GetQuorateAsync(CancellationToken cancellationToken) =>
        QuorumTelemetry.MeasureAsync(
            _monitor,
            "getquorate",
            isRoutine: true,
            _connection,
            static (connection, cancellationToken) => connection.GetQuorateAsync(cancellationToken),
            cancellationToken);

    public async ValueTask<StallRecord?> ReadStallAsync(CancellationToken cancellationToken)
    {
        StallRecord? record = await _records.ReadStallAsync(cancellationToken).ConfigureAwait(false);
        if (record is not { End: null })
        {
            return record;
        }

        _keepsRecord ??= await _askForV1!(cancellationToken).ConfigureAwait(false);
        return _keepsRecord.Value ? record : null;
    }

    public ValueTask<TotemTokenState?> ReadTokenAsync(CancellationToken cancellationToken) =>
        _records.ReadTokenAsync(cancellationToken);

    public ValueTask<DaemonConfiguration> ReadConfigurationAsync(
        bool onlyTiming, CancellationToken cancellationToken) =>
        _records.ReadConfigurationAsync(onlyTiming, cancellationToken);

    public ProofResult FollowProofs(TimeSpan interval) => _leaseGroup!.Follow(interval);

    public void EndReading() => _records.Dispose();

    public async ValueTask DisposeAsync()
    {
        _records.Dispose();
        await _connection.DisposeAsync().ConfigureAwait(false);
        if (_leaseGroup is not null)
        {
            await _leaseGroup.DisposeAsync().ConfigureAwait(false);
        }
    }
}
