using System.Runtime.InteropServices;

namespace Quorum.Managed.Cli;

// What allows the command to run, and until when: this node's quorum, or that it leads. exec's machine reads it again
// at each tick, so that a tick judges one moment.
internal abstract class Permission : IDisposable
{
    // What the command needs, in messages: quorum.
    public abstract string Subject { get; }

    // What messages call this node with the permission, and without it: quorate, not quorate.
    public abstract string Granted { get; }

    public abstract string Missing { get; }

    // Whether the permission has been held without a break since Begin. If it was lost and came back, this is false.
    public abstract bool IsHeld { get; }

    // Whether a running command may continue. That can be true even when no command may start.
    public virtual bool MayContinue => IsHeld;

    // Whether the permission is certainly missing, and not just unknown.
    public abstract bool IsDenied { get; }

    // When the question was asked whose answer last confirmed the permission.
    public abstract Moment ConfirmedAt { get; }

    // Until when a running command may run.
    public abstract CommandDeadlines Deadlines { get; }

    // When the command must be dead, also after the permission was lost. A reload of corosync can make that earlier
    // than Deadlines has said. Null if nothing is known beyond that.
    public virtual Moment? Deadline => null;

    // The command's fencing token, zero if there is none.
    public abstract ulong Token { get; }

    // The exit code if the permission did not come within --timeout.
    public abstract int MissingCode { get; }

    // Other nodes may act once this descriptor is closed. Null if nobody waits for that.
    public virtual SafeHandle? GroupSocket => null;

    // Why exec must not be suspended now, for example by Ctrl-Z. Null if it may be.
    public virtual string? WhyNotSuspend => null;

    // Begins to ask. Any thread may call changed, whenever the answer may have changed.
    public abstract void Start(Action changed);

    // Reads the present state. The other members of this class report that state until the next call.
    public abstract void Read(Moment now);

    // Called when a command starts or continues under the present permission.
    public abstract void Begin();

    // Whether a command can start now, when the permission has been held for this time.
    public abstract bool CanStart(TimeSpan held);

    // Whether other nodes may soon act, whatever exec does. next: when exec will look again.
    public virtual bool IsEnding(Moment next) => Deadlines.DeadAt <= next;

    // Why a command can never start with these options, or null.
    public virtual string? Refusal(Moment now) => null;

    // What a user must know before the first cut of the cluster, or null.
    public virtual string? Notice() => null;

    // Nothing of a command is left: others may act.
    public virtual void Release()
    {
    }

    // Why the permission is missing, for the message that exec prints while it waits.
    public abstract WaitingReason? Waiting();

    // Why the command is being stopped, and what helps. Ask at that moment, because the reason can pass.
    public abstract string WhyStopped();

    // The state, for messages.
    public abstract override string ToString();

    public abstract void Dispose();
}
