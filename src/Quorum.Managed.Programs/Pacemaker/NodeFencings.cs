using System.Globalization;
using System.Text.Json;

namespace Quorum.Managed.Programs;

// What Pacemaker's history has about one node. Pacemaker forgets it when all nodes have been off.
// Last: the last fencing that succeeded. Failed: the tries that have failed since, the newest first.
internal sealed record NodeFencings(Fencing? Last, IReadOnlyList<Fencing> Failed, bool IsPending)
{
    public static NodeFencings None { get; } = new(null, [], IsPending: false);

    // status: as crm_mon has it. Events without a readable time keep crm_mon's order, which has the newest first.
    public static NodeFencings Of(IEnumerable<(string? Status, Fencing Fencing)> history)
    {
        (string? Status, Fencing Fencing)[] events =
        [
            .. history.OrderByDescending(static one => one.Fencing.At)
                .ThenByDescending(static one => one is { Status: "success", Fencing.At: not null }),
        ];
        int last = Array.FindIndex(events, static one => one.Status is "success");
        return new NodeFencings(
            last < 0 ? null : events[last].Fencing with { FailedTries = FailedFrom(last + 1).Length },
            FailedFrom(0),
            Array.Exists(events, static one => one.Status is "pending"));

        Fencing[] FailedFrom(int start) =>
        [
            .. events.Skip(start).TakeWhile(static one => one.Status is not "success")
                .Where(static one => one.Status is "failed").Select(static one => one.Fencing),
        ];
    }
}

// One try to fence a node. Client: the program that asked, on the node Origin. At: when it was over.
internal sealed record Fencing(string Client, string Origin, DateTimeOffset? At)
{
    // The node that used the fencing device, or "a human" after a confirmation by hand.
    public string? Delegate { get; init; }

    // Why the try failed, if Pacemaker says so.
    public string? Error { get; init; }

    // The tries that failed before this one succeeded.
    public int FailedTries { get; init; }

    // Why Pacemaker asked. The history does not have it: only the node Origin knows.
    public string? Reason { get; init; }

    // The controller was called crmd before Pacemaker 2.
    public bool IsByPacemaker => Client is "pacemaker-controld" or "crmd";

    // at 12:35 UTC, asked by Pacemaker on node2, after 2 failed tries: peer is no longer part of the cluster
    public string Text =>
        (At is { } time ? $"at {Clock(time)}, " : "")
        + (Delegate is "a human" ? "confirmed by hand" : $"asked by {(IsByPacemaker ? "Pacemaker" : Client)}")
        + $" on {Origin}"
        + FailedTries switch { 0 => "", 1 => ", after 1 failed try", _ => $", after {FailedTries} failed tries" }
        + (Reason is null ? "" : ": " + Reason);

    public static string Clock(DateTimeOffset time) => time.UtcDateTime.ToString(
        DateTimeOffset.UtcNow - time < TimeSpan.FromDays(1) ? "HH:mm 'UTC'" : "yyyy-MM-dd HH:mm 'UTC'",
        CultureInfo.InvariantCulture);

    public void Write(Utf8JsonWriter json)
    {
        json.WriteStartObject("lastFencing");
        json.WriteString("client", Client);
        json.WriteString("origin", Origin);
        json.WriteString("delegate", Delegate);
        json.WriteNumber("failedTries", FailedTries);
        json.WriteString("reason", Reason);
        json.WriteEndObject();
    }
}
