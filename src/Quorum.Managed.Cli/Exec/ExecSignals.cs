namespace Quorum.Managed.Cli;

// What exec does with the signals that it gets. Ignored are those that were ignored when exec was started.
internal sealed class ExecSignals(ulong ignored, GuardHandle guard)
{
    // timeout(1) sends each signal twice at once, and that is not a user who insists.
    private static readonly TimeSpan Same = TimeSpan.FromMilliseconds(100);

    private SignalNumber _last;
    private Moment _lastAt;
    private int _interrupts;
    private bool _isPartialStop;

    // Whether a signal has asked for the end.
    public bool IsStopping { get; private set; }

    public SignalEffect Judge(SignalNumber signal, bool byKernel, bool hasCommand)
    {
        switch (signal)
        {
            case SignalNumber.Child:
                guard.Reap();
                return SignalEffect.None;
            case not SignalNumber.Terminate when ignored.Has((int)signal):
            case SignalNumber.Continue or SignalNumber.Pipe or SignalNumber.Urgent:
            case SignalNumber.TerminalInput or SignalNumber.TerminalOutput:
                return SignalEffect.None;
            case SignalNumber.TerminalStop:
                return SignalEffect.Suspend;
            case SignalNumber.Terminate or SignalNumber.Interrupt or SignalNumber.Abort when hasCommand:
                IsStopping = true;
                return SignalEffect.Stop;
            case SignalNumber.Terminate or SignalNumber.Interrupt or SignalNumber.HangUp or SignalNumber.Quit
                or SignalNumber.Abort when !hasCommand:
                return SignalEffect.End;
            case var _ when !hasCommand:
                // The process that waits to become the command must not get the signal.
                return SignalEffect.None;
            default:
                // A signal from the terminal is for the whole job. One that was sent to exec is for the command.
                guard.Send(GuardMessage.PassOn(signal, byKernel ? Reach.Job : Reach.FirstProcess));
                return SignalEffect.None;
        }
    }

    // Whether a process may not have got SIGTERM yet. If so, a loss of quorum must send it, once.
    public bool TakePartialStop()
    {
        bool isPartial = _isPartialStop;
        _isPartialStop = false;
        return isPartial;
    }

    // The first signal that asks for the end is passed on as it is.
    public void Begin(SignalNumber signal, Reach reach)
    {
        _isPartialStop = reach != Reach.Everyone || signal == SignalNumber.Interrupt;
        _last = signal;
        // Read the time before the command gets the signal, or the next signal could pass for a duplicate.
        _lastAt = Libc.Now;
        guard.Stop(signal, reach);
        _interrupts = signal == SignalNumber.Interrupt ? 1 : 0;
    }

    // A further signal while the command is being stopped reaches every process. The second SIGINT becomes SIGTERM, the
    // third ends the grace.
    public void OnRepeated(SignalNumber signal, bool byKernel)
    {
        Moment now = Libc.Now;
        if (!byKernel && signal == _last && now - _lastAt < Same)
        {
            return;
        }

        _last = signal;
        _lastAt = now;
        if (signal == SignalNumber.Interrupt && ++_interrupts > 2)
        {
            guard.Send(GuardMessage.Kill());
            return;
        }

        guard.Send(GuardMessage.Again(_interrupts > 1 ? SignalNumber.Terminate : signal));
    }
}

// What a signal means to exec, beyond being passed on.
internal enum SignalEffect
{
    None = 0,

    // exec ends: there is no command that the signal could be for.
    End,

    // The command is to end.
    Stop,

    // The command and exec are to stop, as by Ctrl-Z.
    Suspend,
}
