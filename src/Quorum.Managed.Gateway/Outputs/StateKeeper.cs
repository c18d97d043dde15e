using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorum.Managed.Gateway;

// Writes the state file, in its own process. The gateway sends it each state, and the time at which the state expires.
// If no newer state has arrived by then, or if the gateway has gone, the keeper writes "not quorate". Otherwise readers
// that do not check the expiry, such as keepalived, would still trust the file of a gateway that was killed or
// suspended.
internal sealed class StateKeeper(string path, StateFormat format, TimeProvider clock) : IDisposable
{
    // If this is the first argument, the program runs as a keeper. The format and the path follow.
    public const string Argument = "--keep-state";

    // The longest wait before the expiry is checked again. The clock that measures a wait stops while the machine is
    // suspended, but the clock that measures the expiry does not.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(100);

    // The gateway sends the first state when the keeper has started. Until then, the gateway writes the file itself, so
    // the keeper waits.
    private static readonly TimeSpan FirstWait = TimeSpan.FromSeconds(1);

    private readonly AutoResetEvent _wake = new(initialState: false);
    private readonly StateFileContent _not = StateFileContent.Not(format);
    private volatile StateFileContent? _word;
    private volatile bool _ended;

    // Returns at the end of the input. Ignores the signals that a service manager or pkill sends to both processes,
    // because the gateway handles them and then closes the input.
    public void Run(TextReader input, TextWriter output)
    {
        PosixSignal[] signals = [PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGHUP, PosixSignal.SIGQUIT];
        PosixSignalRegistration[] ignored = [.. signals.Select(static signal =>
            PosixSignalRegistration.Create(signal, static each => each.Cancel = true))];
        new Thread(() => Read(input)) { IsBackground = true, Name = "the gateway's words" }.Start();
        output.WriteLine();
        _wake.WaitOne(FirstWait);
        StateFileContent? answered = null;
        while (!_ended)
        {
            StateFileContent? word = _word;
            // Write the file even if there is no new state, because somebody may have removed it, and keepalived treats
            // a missing file as "quorate".
            string problem = (word is null || Remaining(word) <= TimeSpan.Zero ? _not : word).WriteTo(path);
            if (!ReferenceEquals(word, answered))
            {
                answered = word;
                output.WriteLine(problem);
            }

            TimeSpan pause = word is null ? LongestWait : Remaining(word);
            _wake.WaitOne(pause > TimeSpan.Zero && pause < LongestWait ? pause : LongestWait);
        }

        _not.WriteTo(path);
        Array.ForEach(ignored, static registration => registration.Dispose());
    }

    public void Dispose() => _wake.Dispose();

    private void Read(TextReader input)
    {
        try
        {
            while (input.ReadLine() is { } line)
            {
                _word = StateFileContent.Parse(line);
                _wake.Set();
            }
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            // The gateway was killed while it was sending a line.
        }

        _ended = true;
        _wake.Set();
    }

    private TimeSpan Remaining(StateFileContent word) => word.End is { } end ? end - clock.Now() : TimeSpan.MaxValue;
}

// Runs the keeper of the state file as a child process of the same program. The keeper's input closes when this process
// ends, in whatever way. The keeper sends an empty line when it has started, and then one line for each state: the
// problem, or an empty line. So there is never more than one state in the pipe, and a write never blocks. Not
// thread-safe.
internal sealed class KeeperProcess : IDisposable
{
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(30);

    // How long the keeper may take to write a state, with some extra time for a busy machine.
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromMilliseconds(500);

    private readonly Process _process;

    [SuppressMessage("Usage", "CA2213:Disposable fields should be disposed", Justification = "Its thread may add one.")]
    private readonly BlockingCollection<string> _answers = [];
    private readonly Stopwatch _sinceStart = Stopwatch.StartNew();
    private bool _hasStarted;
    private bool _isSilent;

    private KeeperProcess(Process process)
    {
        _process = process;
        new Thread(Read) { IsBackground = true, Name = "the keeper's answers" }.Start();
    }

    // Whether the keeper was killed, or no longer answers. It must then be disposed.
    public bool IsLost => _process.HasExited || _isSilent
        || (!_hasStarted && _sinceStart.Elapsed > StartTime);

    // The keeper has a session of its own, so that a signal to the gateway's process group neither kills nor suspends
    // it. It inherits standard error, so that a crash appears in the gateway's log.
    public static KeeperProcess Start(string path, StateFormat format)
    {
        string[] command = OwnProgram.Command("quorum-gateway.dll");
        using SafeFileHandle errors = Console.OpenStandardErrorHandle();
        ProcessStartInfo start = new(command[0], [.. command[1..], StateKeeper.Argument, format.ToString(), path])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            StandardErrorHandle = errors,
            StartDetached = true,
            UseShellExecute = false,
        };
        // Otherwise systemd could mistake the keeper for the service.
        start.Environment.Remove("NOTIFY_SOCKET");
        start.Environment.Remove("WATCHDOG_USEC");
        return new KeeperProcess(Process.Start(start)!);
    }

    // Sends a state and returns the keeper's answer. Returns null while the keeper is starting, and if it is lost.
    public string? Ask(StateFileContent word)
    {
        _hasStarted = _hasStarted || _answers.TryTake(out _);
        if (!_hasStarted)
        {
            return null;
        }

        try
        {
            _process.StandardInput.WriteLine(word.ToLine());
            _process.StandardInput.Flush();
        }
        catch (IOException)
        {
            // The keeper was killed, so there will be no answer.
        }

        _isSilent = !_answers.TryTake(out string? answer, WriteTimeout);
        return answer;
    }

    // Closes the keeper's input, so that it writes "not quorate" and ends.
    public void End(TimeSpan limit)
    {
        CloseInput();
        _process.WaitForExit(limit);
    }

    // Ends the keeper, so that it cannot write any more.
    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit(WriteTimeout);
        CloseInput();
        _process.Dispose();
    }

    private void CloseInput()
    {
        try
        {
            _process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The keeper was killed, so it cannot take the last state.
        }
    }

    private void Read()
    {
        using StreamReader output = _process.StandardOutput;
        while (output.ReadLine() is { } line)
        {
            _answers.Add(line);
        }

        _answers.CompleteAdding();
    }
}
