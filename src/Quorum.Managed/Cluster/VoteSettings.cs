using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// What decides about quorum besides the votes and is not in any message of votequorum: options of corosync.conf's
// quorum section, and what the running daemon remembers of earlier rings. Measured: protocol-docs/daemon-behaviour.md,
// "Who is quorate". Only explanations and forecasts use it. ConfiguredVotes decides leases.
internal sealed record VoteSettings
{
    private const string Runtime = "runtime.votequorum.";
    private const string Device = "quorum.device.";

    public TieBreakerChoice TieBreaker { get; init; } = TieBreakerChoice.Lowest;

    public TieBreakerKind RunningTieBreaker { get; init; }

    // False if a reload has changed the kind of tie breaker, which votequorum keeps until it is restarted.
    public bool IsTieBreakerKnown => RunningTieBreaker == TieBreakerKind.None || RunningTieBreaker == TieBreaker.Kind;

    // The lowest node of the last ring in which this node was quorate. Null if it was never quorate since its start.
    public NodeId? LowestQuorate { get; init; }

    public NodeId? HighestQuorate { get; init; }

    // Whether wait_for_all is waiting right now; null if the daemon does not report it.
    public bool? Waits { get; init; }

    // The lowest number of expected votes that an operator can set. Above zero with expected_votes_tracking, and with
    // allow_downscale, which turns it on.
    public long TrackedVotes { get; init; }

    // The algorithm of the quorum device: "ffsplit" or "lms". Null for another model than net.
    public string? Algorithm { get; init; }

    public bool IsAlgorithmGiven { get; init; }

    // Heuristics are commands of the administrator. Whom the device votes for then depends on their result.
    public bool HasHeuristics { get; init; }

    public static async ValueTask<VoteSettings> ReadAsync(ConfigurationKeys keys)
    {
        bool isNet = await keys.DeviceModelAsync().ConfigureAwait(false) is "net";
        string? heuristics = await keys.TextAsync(Device + "heuristics.mode").ConfigureAwait(false);
        string? algorithm = isNet ? await keys.TextAsync(Device + "net.algorithm").ConfigureAwait(false) : null;
        ulong? waits = await keys.NumberAsync(Runtime + "wait_for_all_status").ConfigureAwait(false);
        return new VoteSettings
        {
            TieBreaker = await keys.TieBreakerAsync().ConfigureAwait(false),
            RunningTieBreaker = await keys.RunningTieBreakerAsync().ConfigureAwait(false),
            LowestQuorate = NodeOf(await keys.NumberAsync(Runtime + "lowest_node_id").ConfigureAwait(false)),
            HighestQuorate = NodeOf(await keys.NumberAsync(Runtime + "highest_node_id").ConfigureAwait(false)),
            Waits = waits is null ? null : waits > 0,
            TrackedVotes = await keys.TrackedVotesAsync().ConfigureAwait(false),
            Algorithm = isNet ? algorithm ?? "ffsplit" : null,
            IsAlgorithmGiven = algorithm is not null,
            HasHeuristics = heuristics?.ToUpperInvariant() is not (null or "OFF" or "NO" or "0"),
        };
    }

    private static NodeId? NodeOf(ulong? id) => id is > 0 and <= uint.MaxValue ? new NodeId((uint)id) : null;
}
