using System.Diagnostics.CodeAnalysis;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// Reads a <see cref="ClusterView"/> as often as you need, and keeps its connections to corosync open between reads.
/// </summary>
/// <remarks>
/// <para>
/// A connection can be lost, for example because corosync restarts. The read that discovers the loss lists the affected
/// service in <see cref="ClusterView.Missing"/>, and the next read reconnects.
/// </para>
/// <para>
/// This class is thread-safe. Concurrent reads run one after another. The reader has no thread of its own, and does
/// nothing between reads.
/// </para>
/// <para>
/// The reader has one connection to each of four corosync services. It first reads the quorum and cmap services in
/// parallel, and then the votequorum and cfg services.
/// </para>
/// <para>
/// The timeouts in the options apply separately to each attempt to connect and to each request, so they can add up if
/// corosync hangs. To limit the time of a whole read, use a cancellation token.
/// </para>
/// </remarks>
public sealed class ClusterViewReader : IAsyncDisposable
{
    private readonly TimeProvider _clock;

    [SuppressMessage("Usage", "CA2213:Disposable fields should be disposed", Justification = "Readers may wait.")]
    private readonly SemaphoreSlim _gate = new(1, 1);

    private readonly ConfigurationReader _accepted = new(ConfigurationDetail.All);
    private readonly MembershipReader _quorum;
    private readonly ServiceReader<VoteQuorumConnection> _votes;
    private readonly ServiceReader<CmapConnection> _configuration;
    private readonly ServiceReader<CfgConnection> _links;
    private bool _disposed;

    /// <summary>Creates a reader of cluster views. It does not connect to corosync until the first read.</summary>
    /// <param name="options">
    /// The options for all of the reader's connections to corosync, or <see langword="null"/> for the defaults.
    /// </param>
    /// <param name="clock">
    /// The clock that provides the timestamps in each view, or <see langword="null"/> for
    /// <see cref="TimeProvider.System"/>.
    /// </param>
    /// <exception cref="ArgumentException">An option is out of range or otherwise invalid.</exception>
    /// <remarks>
    /// If you pass a <see cref="QuorumConnectionOptions"/>, its <see cref="QuorumConnectionOptions.Model"/>,
    /// <see cref="QuorumConnectionOptions.FallBackToV0"/> and <see cref="QuorumConnectionOptions.AssumeModelV1"/> apply
    /// to the connection to the quorum service. All other properties that a derived type adds to
    /// <see cref="CorosyncConnectionOptions"/> are ignored.
    /// </remarks>
    public ClusterViewReader(CorosyncConnectionOptions? options = null, TimeProvider? clock = null)
    {
        options ??= new CorosyncConnectionOptions();
        options.Validate();
        _clock = clock ?? TimeProvider.System;
        _quorum = new MembershipReader(options, _clock);
        _votes = new(ClusterPartKind.Votes, _clock, token =>
            VoteQuorumConnection.ConnectAsync(ServiceOptions.Of<VoteQuorumConnectionOptions>(options), token));
        _configuration = new(ClusterPartKind.Configuration, _clock, token =>
            CmapConnection.ConnectAsync(options, CmapMap.Configuration, token));
        _links = new(ClusterPartKind.Links, _clock, token =>
            CfgConnection.ConnectAsync(ServiceOptions.Of<CfgConnectionOptions>(options), token));
    }

    // If the caller has just read the configuration, the views take it, and cmap is not asked.
    internal ClusterConfiguration? Configuration { get; init; }

    /// <summary>Reads a new view of the cluster from corosync, and connects first if necessary.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>
    /// The view. A corosync service that cannot be read causes no exception, and is listed in
    /// <see cref="ClusterView.Missing"/> instead.
    /// </returns>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The reader was disposed.</exception>
    public async ValueTask<ClusterView> ReadAsync(CancellationToken cancellationToken = default)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            return await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Waits for any read in progress to finish, and then closes the connections to corosync.</summary>
    /// <returns>A task that completes when the connections are closed.</returns>
    public async ValueTask DisposeAsync()
    {
        await _gate.WaitAsync().ConfigureAwait(false);
        _disposed = true;
        _quorum.Dispose();
        _votes.Dispose();
        _configuration.Dispose();
        _links.Dispose();
        _gate.Release();
    }

    // First reads which nodes there are, and then the votes and links of these nodes.
    private async ValueTask<ClusterView> ReadAllAsync(CancellationToken cancellationToken)
    {
        DateTimeOffset taken = _clock.GetUtcNow();
        (ServiceResult<QuorumMembership> quorum, ServiceResult<ClusterConfiguration> configuration) = await BothAsync(
            _quorum.ReadAsync(cancellationToken).AsTask(),
            Configuration is { } known
                ? Task.FromResult<ServiceResult<ClusterConfiguration>>(
                    new(new ClusterPart(ClusterPartKind.Configuration, taken, known.Problem), known))
                : _configuration.ReadAsync(_accepted.ReadAsync, cancellationToken).AsTask())
            .ConfigureAwait(false);
        NodeId[] nodes =
            [.. new SortedSet<NodeId>([.. configuration.Value?.Nodes.Keys ?? [], .. quorum.Value?.Members ?? []])];

        (ServiceResult<NodeVotes> votes, ServiceResult<NodeLinks> links) = await BothAsync(
            _votes.ReadAsync((service, stop) => NodeVotes.ReadAsync(service, nodes, stop), cancellationToken).AsTask(),
            _links.ReadAsync((service, stop) => NodeLinks.ReadAsync(service, nodes, stop), cancellationToken).AsTask())
            .ConfigureAwait(false);

        NodeId? local = links.Value?.LocalNode ?? configuration.Value?.LocalNode ?? votes.Value?.Own.NodeId;
        ClusterNode[] all =
        [
            .. nodes.Select(id => NodeOf(id, id == local, quorum.Value, votes.Value, configuration.Value, links.Value)),
        ];
        return new ClusterView
        {
            Taken = taken,
            ClusterName = configuration.Value?.ClusterName,
            Transport = configuration.Value?.Transport,
            LocalNode = local,
            Quorate = quorum.Value?.Quorate,
            QuorumType = quorum.Value?.Type,
            RingId = quorum.Value?.RingId,
            Votes = votes.Value is { } reported ? ClusterVotes.Of(reported.Own) : null,
            ConfiguredVotes = configuration.Value?.Votes,
            VoteSettings = configuration.Value?.Settings,
            SettingsHash = configuration.Value?.Hash,
            ConfigVersions = configuration.Value?.Versions,
            Encryption = configuration.Value?.Encryption,
            ConfigurationState = configuration.Value?.State ?? ConfigurationState.Whole,
            RenumberedMembers = configuration.Value is { Nodes: var listed, State: not ConfigurationState.Lost }
                && all.Any(IsAbsent)
                ? [.. nodes.Where(id => !listed.ContainsKey(id))]
                : [],
            Nodes = links.Value is { IsInOurNetwork: true } found && all.Any(IsAbsent)
                ? CheckAddresses(all, found)
                : all,
            Parts = [quorum.Part, votes.Part, configuration.Part, links.Part],
        };
    }

    private static bool IsAbsent(ClusterNode node) => node.State == ClusterNodeState.Absent;

    // If a node is absent, the reason can be on this machine.
    private static ClusterNode[] CheckAddresses(ClusterNode[] nodes, NodeLinks links)
    {
        LocalNetwork network = new();
        return [.. nodes.Select(node => IsAbsent(node) ? node with { LinkFault = FaultOf(node.Id) } : node)];

        LinkFault? FaultOf(NodeId other) => network.FaultOf(
            links.Addresses.GetValueOrDefault(links.LocalNode, []), links.Addresses.GetValueOrDefault(other, []));
    }

    // Waits for both even if one fails, so that no connection is still in use when the next caller has its turn.
    private static async Task<(T1 First, T2 Second)> BothAsync<T1, T2>(Task<T1> first, Task<T2> second)
    {
        await Task.WhenAll(first, second).ConfigureAwait(false);
        return (await first.ConfigureAwait(false), await second.ConfigureAwait(false));
    }

    private static ClusterNode NodeOf(
        NodeId id,
        bool isLocal,
        QuorumMembership? quorum,
        NodeVotes? votes,
        ClusterConfiguration? configuration,
        NodeLinks? links)
    {
        ConfiguredNode? configured = configuration?.Nodes.GetValueOrDefault(id);
        CfgNodeStatus? status = links?.Nodes?.GetValueOrDefault(id);
        VoteQuorumInfo? info = votes is not null && votes.Nodes.TryGetValue(id, out VoteQuorumInfo found)
            ? found
            : null;
        return new ClusterNode
        {
            Id = id,
            IsLocal = isLocal,
            Name = configured?.Name,
            Addresses = links?.Addresses.GetValueOrDefault(id) is { } addresses
                ? [.. addresses
                    .Select((address, link) => address?.ToString() ?? configured?.Addresses?.ElementAtOrDefault(link))
                    .OfType<string>()]
                : configured?.Addresses ?? [],
            ConfiguredAddresses = configured?.Addresses ?? [],
            Votes = info?.Votes,
            VoteFlags = info?.Flags,
            State = StateOf(id, quorum, votes, info),
            IsReachable = status is null ? null : isLocal || status.IsReachable,
            Links = status?.Links,
        };
    }

    // The quorum service decides: votequorum answers with old values while the membership changes.
    private static ClusterNodeState StateOf(
        NodeId id, QuorumMembership? quorum, NodeVotes? votes, VoteQuorumInfo? info)
    {
        if (quorum is not null && !quorum.Members.Contains(id))
        {
            return ClusterNodeState.Absent;
        }

        return info?.State switch
        {
            VoteQuorumNodeState.Leaving => ClusterNodeState.Leaving,
            _ when quorum is not null => ClusterNodeState.Member,
            VoteQuorumNodeState.Member => ClusterNodeState.Member,
            null when votes is null => ClusterNodeState.Unknown,
            _ => ClusterNodeState.Absent,
        };
    }
}
