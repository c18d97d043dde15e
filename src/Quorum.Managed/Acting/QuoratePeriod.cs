using System.Diagnostics.CodeAnalysis;

namespace Quorum.Managed;

// A quorate period. It has two cancellation tokens, one for the work that the library runs and one for users, so that a
// user's blocking callback cannot delay the end of the work.
[SuppressMessage("Design", "CA1001", Justification = "Users keep the tokens. A source without a timer owns nothing.")]
internal sealed class QuoratePeriod(MonitorCore core, Moment began, QuoratePeriod? before) : IActingPeriod
{
    // The period before, if the cancellation of its tokens may still be under way.
    private readonly QuoratePeriod? _before = before is { HasEnded: false } ? before : null;
    private readonly CancellationTokenSource _work = new();
    private readonly CancellationTokenSource _users = new();
    private volatile bool _isClosed;

    public string Name => core.LeaseEnd is null ? "the quorate period" : "the lease of quorum";

    public Moment Began => began;

    public bool Lasts => core.Period == this && !_work.IsCancellationRequested;

    public CancellationToken Lost => _work.Token;

    public bool IsLost => _isClosed;

    public bool IsSimulated { get; } = core.IsSimulated;

    public TimeSpan? MinRemaining => core.Facts.MinLeaseRemaining;

    public FinishedWork Finished { get; } = new();

    public RunningCalls Calls { get; } = new();

    // For QuorumMonitor.QuorumLost.
    public CancellationToken Users => _users.Token;

    // Whether this period and all earlier ones have ended. A reader may still hold the token of an earlier period.
    public bool HasEnded =>
        _work.IsCancellationRequested && _users.IsCancellationRequested && _before is not { HasEnded: false };

    // The monitor renews its lease by itself.
    public Moment? RenewEnd() => core.LeaseEnd;

    // Does not wait: HasEnded follows at once. isLost: false if only the monitor ends. Finished work hears nothing
    // then: its callbacks can be emergency stops, and all is well.
    public void Close(bool isLost, Action<Exception>? unobservedError)
    {
        _isClosed = true;
        try
        {
            LossSignal.Send(_work, unobservedError);
        }
        finally
        {
            // Readers of the state wait for both.
            LossSignal.Send(_users, unobservedError);
        }

        if (isLost)
        {
            LossSignal.RunAside(() => TellFinishedWork(unobservedError));
        }
    }

    // Finished work comes last, because it can have very many tokens. The thread that closes the period has no time for
    // them: it holds the monitor's lock, and can be the one that ends all leases and terms of this process.
    private void TellFinishedWork(Action<Exception>? unobservedError)
    {
        SpinWait spin = default;
        while (!_work.IsCancellationRequested || !_users.IsCancellationRequested)
        {
            spin.SpinOnce();
        }

        Finished.Lose(unobservedError);
    }
}
