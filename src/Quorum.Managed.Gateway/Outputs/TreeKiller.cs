namespace Quorum.Managed.Gateway;

// Kills a child process with its descendants, also those in another process group. Process.Kill(entireProcessTree)
// would read all of /proc once for each descendant, which takes seconds on a busy node. Not thread-safe.
internal sealed class TreeKiller
{
    // The second pass normally finds nothing new. A process that cannot be suspended could fork forever.
    private const int MostPasses = 5;

    private readonly ProcessTree _tree = new();

    // Returns the error number with which a signal was refused, or zero.
    public int Kill(int child)
    {
        // Suspend all first. A process that is killed leaves its children to init, where no later pass finds them.
        _ = Libc.Kill(child, SignalNumber.Stop);

        // Remember those of every pass. One whose parent has ended meanwhile would otherwise stay suspended.
        HashSet<int> found = [child];
        for (int pass = 0, known = 0; pass < MostPasses && known < found.Count; pass++)
        {
            known = found.Count;
            _tree.SignalAll(SignalNumber.Stop, group: 0, repeat: false, below: child);
            found.UnionWith(_tree.Living.ToArray());
        }

        int[] results = [.. found.Select(static process => Libc.Kill(process, SignalNumber.Kill))];
        return -Array.Find(results, ProcessTree.IsRefusal);
    }
}
