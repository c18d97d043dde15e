using System.Globalization;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Reads single settings from cmap, and takes them as corosync does: protocol-docs/daemon-behaviour.md, "How settings
// are read". A key that several types need has its only reader here, so that a lease and an explanation cannot take it
// differently.
//
// A value of an unexpected type throws UnreadableValueException. A reading of names skips it, because nothing is
// decided by a name.
internal readonly struct ConfigurationKeys(
    CmapConnection cmap, CancellationToken cancellationToken, bool skipsUnreadable = false)
{
    // corosync stores some of the configuration's numbers as text.
    public static ulong? NumberOf(CmapValue value) =>
        value.TryGetUInt64(out ulong number)
            || (value.TryGetText(out string? text)
                && ulong.TryParse(text, NumberStyles.None, Invariant.Numbers, out number))
            ? number
            : null;

    public async ValueTask<ulong?> NumberAsync(string key) =>
        await cmap.GetAsync(key, cancellationToken).ConfigureAwait(false) is { } value
            ? NumberOf(value) ?? Unreadable<ulong?>(key, value)
            : null;

    // An id or the votes of a node. This request is cheaper for corosync.
    public async ValueTask<uint?> NumberOfNodeAsync(string key) =>
        await cmap.GetShortAsync(key, cancellationToken).ConfigureAwait(false) is not { } value ? null
        : NumberOf(value) is { } number and <= uint.MaxValue ? (uint)number
        : Unreadable<uint?>(key, value);

    public async ValueTask<string?> TextAsync(string key) =>
        await cmap.GetAsync(key, cancellationToken).ConfigureAwait(false) is not { } value ? null
        : value.TryGetText(out string? text) ? text
        : NumberOf(value)?.ToString(Invariant.Numbers) ?? Unreadable<string>(key, value);

    public async ValueTask<bool> IsOnAsync(string key) => await NumberAsync(key).ConfigureAwait(false) > 0;

    public ValueTask<bool> IsTwoNodeAsync() => IsOnAsync("quorum.two_node");

    // What votequorum uses, even if a refused reload has deleted the line's key.
    public ValueTask<bool> IsRunningTwoNodeAsync() => IsOnAsync("runtime.votequorum.two_node");

    // The sum of the votes that votequorum runs with, unless expected_votes or an operator has replaced it.
    public ValueTask<ulong?> RunningExpectedAsync() => NumberAsync("runtime.votequorum.ev_barrier");

    // Null without a quorum device.
    public async ValueTask<string?> DeviceModelAsync() =>
        await TextAsync("quorum.device.model").ConfigureAwait(false) is { Length: > 0 } model ? model : null;

    public async ValueTask<TieBreakerChoice> TieBreakerAsync() =>
        TieBreakerChoice.Parse(await TextAsync("quorum.auto_tie_breaker_node").ConfigureAwait(false));

    // What votequorum uses. A reload changes corosync.conf's tie breaker in cmap, but not this.
    public async ValueTask<TieBreakerKind> RunningTieBreakerAsync() => (TieBreakerKind)int.CreateSaturating(
        await NumberAsync("runtime.votequorum.atb_type").ConfigureAwait(false) ?? 0);

    // The votes that expected_votes_tracking keeps on disk, or 0.
    public async ValueTask<uint> TrackedVotesAsync() => uint.CreateSaturating(
        await NumberAsync("runtime.votequorum.ev_tracking_barrier").ConfigureAwait(false) ?? 0);

    // One of the totem timeouts that the daemon uses, such as "token". Null if it is missing or unreadable: there is no
    // lease then, and a wait takes a fixed time.
    public async ValueTask<TimeSpan?> TimeoutAsync(string name) =>
        await cmap.GetShortAsync("runtime.config.totem." + name, cancellationToken).ConfigureAwait(false) is { } value
        && value.TryGetUInt64(out ulong ms) && ms is > 0 and <= int.MaxValue
            ? TimeSpan.FromMilliseconds(ms)
            : null;

    private T? Unreadable<T>(string key, CmapValue value) =>
        skipsUnreadable ? default : throw new UnreadableValueException(key, value);
}
