using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Writes an election's lasting errors and unobserved exceptions to standard error, if the user has given no handler.
// The shortest program would otherwise wait in silence. Thread-safe.
//
// write runs only on the thread pool, and may block or throw.
internal sealed class StandardErrorLog(string election, Action<string> write, TimeProvider time)
{
    // An error lasts if two readings in a row find one.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(0.5);

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    // All elections share it, so that a blocked standard error takes only one thread of the pool.
    private static readonly UserCalls Lines = new();

    private readonly Lock _lock = new();
    private volatile Task _written = Task.CompletedTask;
    private bool _isReading;
    private bool _hasNews;

    // People read the lines, so a clock that the user has given to the election does not time them.
    public StandardErrorLog(string election)
        : this(election, static line => Console.Error.WriteLine(line), TimeProvider.System)
    {
    }

    // Reads the error from each event of the status until it is gone. So a healthy election needs no timer.
    public void Follow(ElectionStatus status, Func<Exception?> readError, CancellationToken cancellationToken)
    {
        status.FailureChanged += _ => StartReading();
        status.ObservingFailed += _ => StartReading();
        status.Idled += _ => StartReading();

        void StartReading()
        {
            lock (_lock)
            {
                _hasNews = true;
                if (_isReading)
                {
                    return;
                }

                _isReading = true;
            }

            _ = Detached.Run(() => ReadAsync(readError, cancellationToken));
        }
    }

    // For LeaderElectionOptions.UnobservedError. The stack of the library's own report would not help its reader.
    public void WriteUnobserved(Exception error) => Write(() => error is TokenNotSavedException
        ? PrintableText.Of(error.Message)
        : "Unobserved exception: "
            + string.Join(Environment.NewLine, error.ToString().Split(Environment.NewLine).Select(PrintableText.Of)));

    // Waits a moment for the lines so far, because Main may be about to return.
    public async Task FlushAsync() =>
        await _written.WaitAsync(FlushTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task ReadAsync(Func<Exception?> readError, CancellationToken cancellationToken)
    {
        Exception? error = null;
        Exception? written = null;
        do
        {
            await Task.Delay(Interval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cancellationToken.IsCancellationRequested)
            {
                return;
            }

            Exception? before = error;
            error = readError();
            if (error is null)
            {
                written = null;
            }
            else if (before is not null && !Failures.AreSame(error, written))
            {
                written = error;
                string message = error.Message;
                Write(() => PrintableText.Of(message));
            }
        }
        while (error is not null || !TryStopReading());
    }

    // False if an event has come since the last call, because the last reading can have missed its error.
    private bool TryStopReading()
    {
        lock (_lock)
        {
            (_isReading, _hasNews) = (_hasNews, false);
            return !_isReading;
        }
    }

    // The text is made on the pool too, because the ToString of a user's exception is user code.
    private void Write(Func<string> text)
    {
        TaskCompletionSource written = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _written = written.Task;
        Lines.Post(() =>
        {
            UserCode.Run(line => write($"Quorum.Managed, election '{election}': {line()}"), text);
            written.SetResult();
        });
    }
}
