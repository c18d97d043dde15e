using System.Globalization;
using System.Text;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>
/// One side of exec or its guard in this process, while the test plays the other side and the clock. Both sides signal
/// and reap all children of their process, so no other test may run meanwhile.
/// </summary>
[NonParallelizable]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public abstract class ChildrenFixture
{
    private readonly List<int> _descriptors = [];
    private bool _ownsChildren;

    private protected static ProcessTree Tree { get; } = new();

    [SetUp]
    public void WaitUntilAlone()
    {
        Wait.Until(static () => ChildrenOf(Environment.ProcessId).Length == 0, "the end of other tests' processes");
        _ownsChildren = true;
    }

    [TearDown]
    public void EndChildren()
    {
        if (_ownsChildren)
        {
            Tree.SignalAll(SignalNumber.Kill, group: 0, repeat: true);
            Libc.AwaitChildren(Wait.Bound);
        }

        _descriptors.ForEach(Libc.Close);
    }

    // The process blocks SIGTERM and SIGINT, so they are pending once they were sent. It is not started by
    // Process, because .NET aborts if somebody else reaps such a child.
    private protected static unsafe int Spawn(params string[] words)
    {
        byte** arguments = NativeText.Vector([.. words.Select(Encoding.UTF8.GetBytes)]);
        ulong blocked = Libc.Blocked;
        Libc.Blocked = SignalSet.Of((int)SignalNumber.Terminate, (int)SignalNumber.Interrupt);
        int process = Libc.PosixSpawn(arguments[0], arguments, NativeText.Vector(0));
        Libc.Blocked = blocked;
        Assert.That(process, Is.Positive);
        return process;
    }

    private protected static int SpawnSleeper() => Spawn("/bin/sleep", "1000");

    private protected static int[] ChildrenOf(int process) =>
    [
        .. Directory.GetDirectories($"/proc/{process}/task")
            .SelectMany(static thread => KernelFile.ReadLines(thread + "/children"))
            .SelectMany(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(static child => int.Parse(child, CultureInfo.InvariantCulture)),
    ];

    // The messages that have arrived.
    private protected static List<GuardMessage> Take(Channel channel)
    {
        List<GuardMessage> messages = [];
        while (channel.Receive(out int copied) is { Kind: not GuardMessageKind.None } message)
        {
            Libc.Close(copied);
            messages.Add(message);
        }

        return messages;
    }

    // The fixture closes both ends.
    private protected unsafe (Channel, Channel) Connect()
    {
        int* ends = stackalloc int[2];
        Assert.That(Libc.Socketpair(ends), Is.Zero);
        _descriptors.AddRange(ends[0], ends[1]);
        return (new Channel(ends[0]), new Channel(ends[1]));
    }

    // Whoever gets the descriptor must close it.
    private protected int GiveAway(Channel end)
    {
        _descriptors.Remove(end.Descriptor);
        return end.Descriptor;
    }
}
