using System.Runtime.InteropServices;

namespace Quorum.Managed.Cli;

// What allows the command to run, and until when: this node's quorum, or that it leads. exec's machine reads it again
// at each tick, so that a tick judges one moment.
internal abstract class Permission : IDisposable
{
    // What SIGKILL and the death of the last process may take at the end of a period that has an end.
    protected static readonly TimeSpan KillTime = TimeSpan.FromMilliseconds(100);

    // What the command needs, in messages: quorum.
    public abstract string Subject { get; }

    // What this node is with it, and without it: quorate, not quorate.
    public abstract string Granted { get; }

    public abstract string Missing { get; }

    // Whether it is there, and was without a break since Begin. One that was lost and came back is another one.
    public abstract bool IsHeld { get; }

    // Whether a command that runs may go on. That can be so where none may start.
    public virtual bool MayGoOn => IsHeld;

    // Whether it is certainly not there. Otherwise that may be unknown.
    public abstract bool IsDenied { get; }

    // When the last yes was asked for.
    public abstract Moment ConfirmedAt { get; }

    // For a command that runs.
    public abstract RunTime RunTime { get; }

    // The command's fencing token, zero if there is none.
    public abstract ulong Token { get; }

    // The exit code when it did not come in time.
    public abstract int MissingCode { get; }

    // A descriptor by whose end others learn that they may act. Null if nobody waits for that.
    public virtual SafeHandle? Presence => null;

    // Why exec must not stand still now, as after Ctrl-Z, or null.
    public virtual string? WhyNotSuspend => null;

    // Begins to ask. changed is called by any thread, when the answer may be another one.
    public abstract void Start(Action changed);

    // Takes the present state, which the other members tell.
    public abstract void Read(Moment now);

    // A command may start, or go on, with the one that there is now.
    public abstract void Begin();

    // Whether a command can start now, when the permission has been held for this time.
    public abstract bool CanStart(TimeSpan held);

    // Why a command can never start with these options, or null.
    public virtual string? Refusal(Moment now) => null;

    // What a user must know before the first cut of the cluster, or null.
    public virtual string? Notice() => null;

    // Nothing of a command is left: others may act.
    public virtual void LetGo()
    {
    }

    // Why a command with this grace can never be ended before a period ends, or null.
    // least: what the period has left just before it is renewed.
    protected static string? WhyNotFits(string period, TimeSpan grace, TimeSpan? least)
    {
        if (least is not { } left || grace + KillTime < left)
        {
            return null;
        }

        // In whole tenths of a second, and below the limit.
        const long tenth = TimeSpan.TicksPerSecond / 10;
        TimeSpan longest = new(((left - KillTime).Ticks - 1) / tenth * tenth);
        return $"a --grace of {Durations.Format(grace)} does not fit {period} at the timeouts of this cluster. " + (
            longest > TimeSpan.Zero
                ? $"Use --grace {Durations.Format(longest).Replace(" ", "", StringComparison.Ordinal)} or less."
                : "Raise totem.consensus.");
    }

    // Why it is not there, for the notice of who waits.
    public abstract WaitingReason? Waiting();

    // The state, for messages.
    public abstract override string ToString();

    public abstract void Dispose();
}
