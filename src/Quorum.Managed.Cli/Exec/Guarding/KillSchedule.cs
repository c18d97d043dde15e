namespace Quorum.Managed.Cli;

// When which signal ends a command: it was asked to end at AskedAt, SIGKILL is due at KillAt, and what lives some
// seconds after the first SIGKILL cannot be ended. The guard keeps to it. exec has the same schedule, so that it can do
// the guard's work when the guard was killed or hangs.
internal sealed class KillSchedule(ProcessTree tree, CommandCgroup? group)
{
    // A process that still lives this long after SIGKILL may not be signalled by this user, or hangs in the kernel.
    public static readonly TimeSpan KillTime = TimeSpan.FromSeconds(3);

    private Moment? _giveUpAt;
    private KillCause _cause;

    public Moment AskedAt { get; private set; }

    public Moment KillAt { get; private set; }

    // Whether SIGKILL was sent.
    public bool IsKilling => _giveUpAt is not null;

    public void Begin(Moment now, TimeSpan grace, KillCause cause)
    {
        _cause = cause;
        AskedAt = now;
        KillAt = now + grace;
        _giveUpAt = null;
    }

    // The grace that is left never becomes longer.
    public void Shorten(Moment killAt, KillCause cause)
    {
        if (killAt < KillAt)
        {
            KillAt = killAt;
            _cause = cause;
        }
    }

    // Describes a SIGKILL that is sent now. deadAt: as in CommandDeadlines.
    public KillReport ReportAt(Moment now, Moment deadAt, bool hasFirstEnded) =>
        new(deadAt < KillAt ? KillCause.Deadline : _cause, now - AskedAt, hasFirstEnded);

    public void KillControlGroup() => group?.Kill();

    // Kills every process. To be called again and again, because a process may start others meanwhile. Returns null
    // until further calls are useless, and then what is left.
    public Leftover? Kill(Moment now, int command)
    {
        _giveUpAt ??= now + KillTime;
        KillControlGroup();
        tree.SignalAll(SignalNumber.Kill, command, repeat: true);
        return now >= _giveUpAt ? tree.Leftover : null;
    }
}
