using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.TestPeer;

// Awaits an event on the only connection of this process, disposes of the connection, and checks that the descriptors
// for waiting are closed. All connections of a process share these descriptors and the limit of open files, so a test
// cannot do this in its own process.
internal static class WatcherPeer
{
    private const int OpenFiles = 7; // RLIMIT_NOFILE

    // Another thread closes the descriptors. It only has to run once for that.
    private static readonly TimeSpan ClosingBound = TimeSpan.FromSeconds(20);

    public static int Run()
    {
        // At the limit the runtime can neither load an assembly nor start a thread. So the first round has no limit,
        // and the threads for timers and for the pool are started beforehand.
        _ = ThreadPool.SetMinThreads(1, 1) && ThreadPool.SetMaxThreads(1, 1);
        using CancellationTokenSource firstTimer = new(TimeSpan.FromMilliseconds(1));
        _ = firstTimer.Token.WaitHandle.WaitOne(Wait.Bound);
        using PausedFinalizers paused = new();
        foreach (int? free in (int?[])[null, 0, 1, 2])
        {
            try
            {
                AwaitEvent(free);
            }
            catch (TimeoutException e)
            {
                Console.Error.WriteLine(free is null ? e.Message : $"With {free} free descriptors: {e.Message}");
                return 1;
            }
        }

        return 0;
    }

    // free: how many more files the process can open when the wait begins, or null for any number.
    private static void AwaitEvent(int? free)
    {
        using RawDaemon daemon = new();
        IpcConnectionOptions options =
            new() { Addresses = [IpcAddress.Abstract(daemon.Name)], ConnectTimeout = Wait.Bound };
        (IpcConnection connection, RawPeer peer) =
            daemon.Connect(() => IpcConnection.Connect(options), static peer => peer.AcceptSharedMemory());
        int before = CountDescriptors();
        using (connection)
        {
            Limit usual = SetLimit(free is null ? null : LowestFreeDescriptor() + free);
            ValueTask waiting = connection.WaitForEventAsync();
            Check(Setrlimit(OpenFiles, in usual));
            _ = peer.SendEvent(new byte[60]);
            Wait.ForAsync(waiting.AsTask(), "the end of the wait").GetAwaiter().GetResult();
        }

        Wait.Until(() => CountDescriptors() == before, "the closing of the descriptors", ClosingBound);
    }

    private static int CountDescriptors() => LeakCheck.OpenDescriptors().Values
        .Count(static target => target is "anon_inode:[eventpoll]" or "anon_inode:[eventfd]");

    private static int LowestFreeDescriptor()
    {
        using SafeFileHandle file = File.OpenHandle("/dev/null");
        return (int)file.DangerousGetHandle();
    }

    // Returns the limit that was in force before.
    private static Limit SetLimit(int? files)
    {
        Check(Getrlimit(OpenFiles, out Limit usual));
        Check(Setrlimit(OpenFiles, usual with { Soft = (ulong?)files ?? usual.Soft }));
        return usual;
    }

    private static void Check(int result) => ArgumentOutOfRangeException.ThrowIfNotEqual(result, 0);

    [DllImport("libc", EntryPoint = "getrlimit")]
    private static extern int Getrlimit(int resource, out Limit limit);

    [DllImport("libc", EntryPoint = "setrlimit")]
    private static extern int Setrlimit(int resource, in Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(ulong Soft, ulong Hard);
}
