using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.TestPeer;

// A played corosync 3.0 with a process id of its own. Prints the path of its quorum service, and ends with its input.
internal static class DaemonPeer
{
    public static int Run()
    {
        using RawOldDaemon daemon = new(is2x: false);
        Console.WriteLine(daemon.Path);
        _ = Console.In.ReadToEnd();
        return 0;
    }
}
