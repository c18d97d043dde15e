using System.ComponentModel;
using System.Diagnostics;

namespace Quorum.Managed.Gateway;

// Keeps the state in a file for programs that only read files. Another process writes the file (see StateKeeper), so
// that the file says "not quorate" in time, whatever happens to this process. This process writes only while no keeper
// runs, and then never "quorate". A separate thread sends each state to the keeper, so that a loss of quorum is written
// even if the thread pool is busy.
//
// For an election, the file says whether this node leads. The node must also be quorate, because a node that is cut off
// does not hear of other leaders.
internal sealed class StateFile(
    string path,
    StateFormat format,
    Monitors monitors,
    ILeaderElection? election,
    OutputProblems problems,
    ILogger<StateFile> logger) : IHostedService, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RestartInterval = TimeSpan.FromSeconds(1);

    private readonly MonitorClock _clock = new();
    private readonly StateFileContent _not = StateFileContent.Not(format);
    private readonly AutoResetEvent _wake = new(initialState: false);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Thread? _thread;
    private volatile bool _stopping;
    private KeeperProcess? _keeper;
    private Stopwatch _sinceKeeperStart = Stopwatch.StartNew();
    private string? _startProblem;
    private bool _isWritten = true;

    // The file of an election, beside a state file.
    public static string PathOf(string stateFile, string election) => $"{stateFile}.{election}";

    public Task StartAsync(CancellationToken cancellationToken)
    {
        monitors.Ready.Changed += OnChanged;
        monitors.Alone.Changed += OnChanged;
        election?.Changed += OnChanged;
        _thread = new Thread(Run) { IsBackground = true, Name = "state file" };
        _thread.Start();
        return Task.CompletedTask;
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        monitors.Ready.Changed -= OnChanged;
        monitors.Alone.Changed -= OnChanged;
        election?.Changed -= OnChanged;
        _stopping = true;
        _wake.Set();
        if (_thread is not null)
        {
            // If the file system hangs, the keeper writes "not quorate" later, when this process has ended.
            await _ended.Task.WaitAsync(2 * StopTime, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        if (_thread is null || _ended.Task.IsCompleted)
        {
            _keeper?.Dispose();
            _wake.Dispose();
        }
    }

    private void OnChanged(object? sender, object? change) => _wake.Set();

    private void Run()
    {
        // Set the problem first, because this write can hang: FirstOutputs may have given up waiting for the file.
        // Report replaces the problem when the write returns.
        problems.Set(path, "its file system does not answer");
        Report(_not.WriteTo(path));
        StartKeeper();
        while (!_stopping)
        {
            Report(_keeper?.Ask(Word()) ?? WriteWithoutKeeper());
            _wake.WaitOne(Interval);
        }

        _keeper?.End(StopTime);
        _keeper?.Dispose();
        _keeper = null;
        // The keeper may have been killed, or may have hung, before it could write this.
        _not.WriteTo(path);
        _ended.SetResult();
    }

    private string WriteWithoutKeeper()
    {
        if (_keeper?.IsLost == true)
        {
            logger.KeeperLost();
            problems.Set(path, "the process that writes it was killed or hangs");
            // It may only hang, and must not write an old "quorate" later.
            _keeper.Dispose();
            _keeper = null;
        }

        if (_keeper is null && _sinceKeeperStart.Elapsed >= RestartInterval)
        {
            StartKeeper();
        }

        // Until a keeper has started, write no "quorate": nothing would take it back if this process was killed.
        StateFileContent word = Word();
        string problem = (word.End is null ? word : _not).WriteTo(path);
        return _startProblem ?? problem;
    }

    private void StartKeeper()
    {
        _sinceKeeperStart = Stopwatch.StartNew();
        _startProblem = null;
        try
        {
            _keeper = KeeperProcess.Start(path, format);
        }
        catch (Exception e) when (e is Win32Exception or IOException)
        {
            _startProblem = e.Message;
        }
    }

    // Logs each problem, and its end, only once.
    private void Report(string problem)
    {
        bool isWritten = problem.Length == 0;
        if (isWritten && !_isWritten)
        {
            logger.StateFileWritten(path);
        }
        else if (!isWritten && _isWritten)
        {
            logger.StateFileNotWritten(path, problem);
        }

        _isWritten = isWritten;
        problems.Set(path, isWritten ? null : problem);
    }

    private StateFileContent Word()
    {
        // Pacemaker names another leader only when this node has given up the lead or is fenced, so no lease is needed.
        // With two nodes, Pacemaker names the node that is left, and that node cannot get a lease.
        QuorumMonitor monitor =
            election?.Leader is { Source: LeaderSource.Pacemaker } ? monitors.Ready : monitors.Alone;
        QuorumSnapshot snapshot = monitor.Current;
        string? ring = snapshot.RingId?.ToString();
        if (snapshot.State != QuorumState.Quorate)
        {
            return StateFileContent.Not(format, snapshot.State, ring);
        }

        if (election is { Leader: not { IsThisNode: true } })
        {
            return _not;
        }

        // Without a lease, corosync's answer is valid for as long as the monitor accepts it. The clocks are read
        // before the age, or a pause between the readings would be added to that time.
        (Moment now, DateTimeOffset wallNow) = (_clock.Now(), DateTimeOffset.UtcNow);
        TimeSpan left = monitors.MaxStaleness - (monitor.ConfirmationAge ?? TimeSpan.Zero);
        Moment end = snapshot.LeasedUntil ?? now + left;
        DateTimeOffset wallEnd = snapshot.ValidUntil ?? wallNow + left;
        return StateFileContent.Quorate(format, end, wallEnd.UtcDateTime, ring);
    }
}
