using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Quorum.Managed.Gateway;

// Sends systemd's notifications: ready, the state in words, and the watchdog signal while the loop is running. This is
// written by hand, because Microsoft.Extensions.Hosting.Systemd supports neither the status nor the watchdog. Source:
// sd_notify(3).
internal sealed class ServiceManager : IDisposable
{
    // In microseconds.
    private const long ShortestWatchdog = 20_000;
    private const long LongestWatchdog = 3_600_000_000;

    // The time for everything else that the gateway does at its end.
    private static readonly TimeSpan StopMargin = TimeSpan.FromSeconds(10);

    private readonly OutputProblems _problems;
    private readonly ILogger<ServiceManager> _logger;
    private readonly Lock _lock = new();
    private readonly Socket? _socket;
    private readonly string _path;
    private string _status = "";
    private bool _isReady;
    private bool _isStopping;
    private bool _hasFailed;

    // The status that the manager has got. Null until it has got READY.
    private string? _sent;

    // variable: reads the environment, unless a test gives another function.
    public ServiceManager(
        IHostApplicationLifetime lifetime,
        GatewayOptions options,
        OutputProblems problems,
        ILogger<ServiceManager> logger,
        Func<string, string?>? variable = null)
    {
        variable ??= Environment.GetEnvironmentVariable;
        _path = variable("NOTIFY_SOCKET") ?? "";
        _problems = problems;
        _logger = logger;
        if (_path.Length <= 1)
        {
            return;
        }

        _socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { Blocking = false };
        long process = Number(variable("WATCHDOG_PID")) ?? Environment.ProcessId;
        if (Number(variable("WATCHDOG_USEC")) is > 0 and var limit && process == Environment.ProcessId)
        {
            WatchdogInterval = TimeSpan.FromMicroseconds(Math.Clamp(limit, ShortestWatchdog, LongestWatchdog) / 2);
        }

        // At the end, a running call of the command can take its whole time, and so can the last call. The unit's
        // TimeoutStopSec only fits the default of --on-change-timeout.
        long stopTime = (long)((2 * options.OnChangeTimeout) + StopMargin).TotalMicroseconds;
        string extension = options.OnChange is null ? "" : $"\nEXTEND_TIMEOUT_USEC={stopTime}";
        lifetime.ApplicationStopping.Register(() => Stopping(extension));
    }

    // How often to send the watchdog signal: after half of the service manager's limit. Null if the manager does not
    // want the signal.
    public TimeSpan? WatchdogInterval { get; }

    // Reports that the gateway has started.
    public void Ready()
    {
        lock (_lock)
        {
            _isReady = true;
            SendStatus();
        }
    }

    // Reports the state in words, for "systemctl status".
    public void Show(QuorumSnapshot snapshot)
    {
        lock (_lock)
        {
            _status = (snapshot + _problems.Text).ReplaceLineEndings(" ");
            SendStatus();
        }
    }

    // systemd starts its watchdog again at each signal, even during a stop. It would then kill the last call of the
    // command at the watchdog's limit.
    public void ShowLife()
    {
        lock (_lock)
        {
            if (WatchdogInterval is not null && !_isStopping)
            {
                Send("WATCHDOG=1");
            }
        }
    }

    public void Dispose() => _socket?.Dispose();

    private static long? Number(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;

    private void Stopping(string extension)
    {
        lock (_lock)
        {
            _isStopping = true;
            Send("STOPPING=1" + extension);
        }
    }

    // A message that was not sent is sent with the next call. Otherwise the manager would show an old "quorate", or
    // kill the gateway because it never got READY.
    private void SendStatus()
    {
        if (_isReady
            && !string.Equals(_status, _sent, StringComparison.Ordinal)
            && Send((_sent is null ? "READY=1\n" : "") + "STATUS=" + _status))
        {
            _sent = _status;
        }
    }

    private bool Send(string message)
    {
        try
        {
            // A leading @ means the abstract namespace.
            _socket?.SendTo(
                Encoding.UTF8.GetBytes(message),
                new UnixDomainSocketEndPoint(_path[0] == '@' ? "\0" + _path[1..] : _path));
            return true;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            // If the service manager does not listen, the gateway still does its work.
            if (!_hasFailed)
            {
                _hasFailed = true;
                _logger.ManagerNotReached(_path, e.Message.ReplaceLineEndings(" "));
            }

            return false;
        }
    }
}
