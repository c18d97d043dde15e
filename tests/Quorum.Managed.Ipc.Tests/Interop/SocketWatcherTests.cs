using System.Runtime.CompilerServices;
using Quorum.Managed.Ipc.Interop;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Ipc.Tests;

public sealed class SocketWatcherTests
{
    // Otherwise the next socket with that number would count as watched, and its waits would never end.
    [Test]
    public async Task A_wait_ends_when_its_socket_is_disposed([Values] bool isOther)
    {
        using UnixSocket first = UnixSocket.CreateDatagram(), other = UnixSocket.CreateDatagram();
        Task waiting = first.WaitReadableAsync(other, CancellationToken.None);
        Assert.That(waiting.IsCompleted, Is.False);
        (isOther ? other : first).Dispose();
        await Wait.ForAsync(waiting);
    }

    [Test]
    public async Task A_pair_can_be_awaited_again_after_either_socket_was_readable()
    {
        using UnixSocket first = Looped(), other = Looped();
        foreach (UnixSocket readable in (UnixSocket[])[first, other, other, first, first])
        {
            Task waiting = first.WaitReadableAsync(other, CancellationToken.None);
            Assert.That(waiting.IsCompleted, Is.False);
            Assert.That(SocketCalls.Send(readable, [1]), Is.EqualTo(1));
            await Wait.ForAsync(waiting);
            Assert.That(SocketCalls.Receive(readable, new byte[1]), Is.EqualTo(1));
        }
    }

    [Test]
    public async Task A_cancelled_wait_leaves_the_other_waits_for_its_socket()
    {
        using UnixSocket socket = Looped();
        using CancellationTokenSource cancel = new();
        Task before = socket.WaitReadableAsync(null, CancellationToken.None);
        Task cancelled = socket.WaitReadableAsync(null, cancel.Token);
        Task after = socket.WaitReadableAsync(null, CancellationToken.None);
        await cancel.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(cancelled));
        Assert.That(before.IsCompleted || after.IsCompleted, Is.False);
        Assert.That(SocketCalls.Send(socket, [1]), Is.EqualTo(1));
        await Wait.ForAsync(Task.WhenAll(before, after));
    }

    // A program may be busy with one event for long, while the next one is already there.
    [Test]
    [NonParallelizable]
    public async Task Input_that_nobody_reads_does_not_keep_a_processor_busy()
    {
        using UnixSocket socket = Looped();
        Task waiting = socket.WaitReadableAsync(null, CancellationToken.None);
        Assert.That(SocketCalls.Send(socket, [1]), Is.EqualTo(1));
        await Wait.ForAsync(waiting);

        // A busy thread can be seen asleep once, as during a garbage collection.
        Wait.Until(
            static () => Enumerable.Range(0, 100).All(static _ => OwnThread.IsAsleepWithName("quorum sockets")),
            "the watcher's thread falling asleep");
    }

    // A service waits again and again with the token of its whole lifetime.
    [Test]
    public void A_token_keeps_nothing_of_a_blocking_wait_that_has_ended()
    {
        using CancellationTokenSource lifetime = new();
        WeakReference pipe = UseOnce(lifetime.Token);
        GC.Collect();
        Assert.That(pipe.IsAlive, Is.False);

        [MethodImpl(MethodImplOptions.NoInlining)]
        static WeakReference UseOnce(CancellationToken cancellationToken)
        {
            using CancelPipe used = CancelPipe.TryCreate(cancellationToken)!;
            return new WeakReference(used.Handle);
        }
    }

    [Test]
    public async Task Last_connection_closes_the_descriptors_for_waiting_even_at_the_limit_of_open_files()
    {
        string program = Path.Combine(AppContext.BaseDirectory, "Quorum.Managed.TestPeer.dll");
        await using NodeProcess peer = NodeProcess.Start(["dotnet", program, "watcher"]);
        Assert.That((await peer.WaitAsync(Wait.Bound)).ExitCode, Is.Zero, peer.Error);
    }

    // A socket that receives what it sends.
    private static UnixSocket Looped()
    {
        UnixSocket socket = UnixSocket.CreateDatagram();
        IpcAddress address = IpcAddress.Abstract($"quorum-test-{Guid.NewGuid():N}");
        socket.Bind(address);
        socket.Connect(address);
        return socket;
    }
}
