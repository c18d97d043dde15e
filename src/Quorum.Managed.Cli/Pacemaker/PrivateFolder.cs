using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Quorum.Managed.Cli;

// A temporary folder that is removed even if a signal ends the process, because a copy of Pacemaker's configuration can
// hold fencing passwords. The signal waits until the owner has ended its tool and disposed this object. It then does
// what it does at any other time.
[SuppressMessage("Design", "CA2213", Justification = "A handler can still use the source, which owns nothing.")]
internal sealed class PrivateFolder : IAsyncDisposable
{
    // An owner that is busy for longer does not hold up the signal.
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(2);

    private static readonly PosixSignal[] Signals =
        [PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGHUP, PosixSignal.SIGQUIT];

    private readonly CancellationTokenSource _signalled = new();
    private readonly TaskCompletionSource _removed = new();
    private readonly CancellationToken _cancellationToken;
    private readonly PosixSignalRegistration[] _registrations;
    private volatile DirectoryInfo? _folder;

    // cancellationToken: ends with the command or with its time limit.
    public PrivateFolder(CancellationToken cancellationToken)
    {
        _cancellationToken = cancellationToken;
        _registrations = Array.ConvertAll(Signals, signal => PosixSignalRegistration.Create(signal, OnSignal));
    }

    public CancellationToken Signalled => _signalled.Token;

    // Returns the path. Only the first call creates the folder.
    public string Create()
    {
        Signalled.ThrowIfCancellationRequested();
        return (_folder ??= Directory.CreateTempSubdirectory("quorum-")).FullName;
    }

    public async ValueTask DisposeAsync()
    {
        Remove();
        _ = _removed.TrySetResult();
        Array.ForEach(_registrations, static registration => registration.Dispose());
        if (Signalled.IsCancellationRequested)
        {
            // The signal now ends the process or cancels the command. No answer may be printed before that.
            await Task.Delay(Timeout.InfiniteTimeSpan, _cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void OnSignal(PosixSignalContext context)
    {
        _ = _signalled.CancelAsync();
        if (!_removed.Task.Wait(CleanupTimeout, CancellationToken.None))
        {
            Remove();
        }
    }

    private void Remove()
    {
        try
        {
            _folder?.Delete(recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A leftover in the temporary folder does not change the answer.
        }
    }
}
