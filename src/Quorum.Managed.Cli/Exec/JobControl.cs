using System.Runtime.InteropServices;

namespace Quorum.Managed.Cli;

// The command and the terminal: the command gets the terminal when it asks for it. Ctrl-Z stops the command and then
// exec, as a shell expects of one job.
internal sealed class JobControl(GuardHandle guard)
{
    private readonly ForegroundTerminal _terminal = new(Libc.Getpgrp());
    private bool _wantsTerminal;

    // No shell could continue the leader of a session.
    private static bool IsSessionLeader => Libc.Getsid() == Libc.Getpid();

    // The command stopped by itself. Returns whether exec is to stop too: the command had the terminal, as at Ctrl-Z,
    // or it needs the terminal, and exec is in the background itself.
    public bool OnStopped(SignalNumber signal)
    {
        bool wants = signal is SignalNumber.TerminalInput or SignalNumber.TerminalOutput;
        if (_terminal.IsGiven && !wants)
        {
            return true;
        }

        // A program may catch SIGTTOU and then stop by SIGSTOP, as top does.
        if ((wants || signal == SignalNumber.Stop) && _terminal.Give(guard.Command))
        {
            // At once, as a shell does it: SIGCONT removes a Ctrl-Z that the stopped command gets before it.
            _ = Libc.Kill(-guard.Command, SignalNumber.Continue);
            return false;
        }

        _wantsTerminal |= wants;
        return wants;
    }

    // Stops exec. Returns when it was continued. Ctrl-Z does not stop it where no shell could continue it, as in
    // ssh -t node 'quorum exec vim; true': that is SIGTSTP's own action.
    public static void StopSelf(bool byTerminal)
    {
        if (!byTerminal && !IsSessionLeader)
        {
            _ = Libc.Kill(Libc.Getpid(), SignalNumber.Stop);
            return;
        }

        _ = Libc.Kill(Libc.Getpid(), SignalNumber.TerminalStop);
        ulong blocked = Libc.Blocked;
        Libc.Blocked = blocked & ~SignalSet.Of((int)SignalNumber.TerminalStop);
        Libc.Blocked = blocked;
    }

    // Stops the command, then exec. Returns when exec was continued; false if exec cannot stop, or may not.
    public bool Suspend(bool fromCommand, bool byTerminal, bool mayStop)
    {
        if (IsSessionLeader || !mayStop)
        {
            // A command that waits for the terminal would stop again at once.
            if (fromCommand && !_wantsTerminal)
            {
                guard.Send(GuardMessage.PassOn(SignalNumber.Continue, Reach.Job));
            }

            return false;
        }

        guard.Suspend();
        _wantsTerminal |= _terminal.IsGiven;
        _terminal.TakeBack();
        if (fromCommand)
        {
            // What the terminal would have sent to the whole job.
            _ = Libc.Kill(0, SignalNumber.TerminalStop);
        }

        StopSelf(byTerminal);
        return true;
    }

    public void Resume(CommandDeadlines time)
    {
        if (_wantsTerminal)
        {
            _terminal.Give(guard.Command);
        }

        guard.Send(GuardMessage.Continue(time));
    }

    public void TakeBackTerminal() => _terminal.TakeBack();
}

// The controlling terminal, and which process group may use it.
internal sealed unsafe class ForegroundTerminal
{
    private const int ReadWrite = 2;
    private const int NoControl = 0x100; // O_NOCTTY

    private readonly int _terminal;
    private readonly int _ownGroup;
    private bool _given;

    public ForegroundTerminal(int ownGroup)
    {
        _ownGroup = ownGroup;
        fixed (byte* path = "/dev/tty\0"u8)
        {
            _terminal = Libc.Open(path, ReadWrite | NoControl);
        }
    }

    // Whether the terminal is the command's.
    public bool IsGiven => _given;

    // Whether a descriptor is this process's own terminal, and another job has it.
    public static bool IsTaken(int descriptor) =>
        Libc.Tcgetpgrp(descriptor) is var holder and >= 0 && holder != Libc.Getpgrp();

    // Gives the terminal to a group. Returns false if exec's own group does not have the terminal.
    public bool Give(int group)
    {
        int holder = _terminal < 0 ? -1 : Libc.Tcgetpgrp(_terminal);
        _given = (holder == _ownGroup || holder == group) && Libc.Tcsetpgrp(_terminal, group) == 0;
        return _given;
    }

    // SIGTTOU is blocked here: taking the terminal from the background does not stop exec.
    public void TakeBack()
    {
        if (_given)
        {
            _given = false;
            _ = Libc.Tcsetpgrp(_terminal, _ownGroup);
        }
    }
}
