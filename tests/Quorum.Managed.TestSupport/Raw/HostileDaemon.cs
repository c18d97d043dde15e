using System.Net.Sockets;

namespace Quorum.Managed.TestSupport.Raw;

/// <summary>
/// A listener that lies: each of its connections goes wrong in ways that a number chooses, in any field and at any
/// step. It ends each connection by itself after a few steps, so that no client waits for its own time limit.
/// </summary>
public sealed class HostileDaemon : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly Thread _thread;
    private readonly bool _sharedMemory;
    private volatile bool _stopped;
    private int _seed;
    private int _attempt;
    private int _connections;
    private Exception? _failure;

    /// <summary>Listens at a new abstract name, and pretends to have one of the transports.</summary>
    public HostileDaemon(bool sharedMemory)
    {
        _sharedMemory = sharedMemory;
        _listener.Bind(RawAddress.Abstract(Name));
        _listener.Listen(16);
        _thread = new Thread(Serve) { IsBackground = true, Name = "hostile" };
        _thread.Start();
    }

    /// <summary>The abstract name.</summary>
    public string Name { get; } = $"quorum-hostile-{Guid.NewGuid():N}";

    /// <summary>How many connections there were.</summary>
    public int Connections => Volatile.Read(ref _connections);

    /// <summary>Chooses the lies of the connections from now on.</summary>
    public void Choose(int seed)
    {
        Volatile.Write(ref _attempt, 0);
        Volatile.Write(ref _seed, seed);
    }

    /// <summary>Why this daemon itself has failed, or null.</summary>
    public Exception? Failure => Volatile.Read(ref _failure);

    /// <summary>Ends the listener.</summary>
    public void Dispose()
    {
        _stopped = true;
        using (Socket wake = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
        {
            wake.Connect(RawAddress.Abstract(Name));
        }

        Wait.Until(() => !_thread.IsAlive, "the end of the hostile daemon");
        _listener.Dispose();
    }

    private void Serve()
    {
        while (true)
        {
            using RawPeer peer = new(_listener.Accept());
            if (_stopped)
            {
                return;
            }

            Interlocked.Increment(ref _connections);
            Random random = new(Rounds.SeedOf(Volatile.Read(ref _seed), Interlocked.Increment(ref _attempt)));
            try
            {
                new HostileConversation(peer, random, _sharedMemory).Run();
            }
            catch (Exception e) when (e is SocketException or EndOfStreamException)
            {
                // The client has closed.
            }
            catch (InvalidOperationException)
            {
                // A full response ring of the daemon's own.
            }
            catch (InvalidDataException)
            {
                // Its own lies have damaged the ring that it reads.
            }
            catch (Exception e)
            {
                Volatile.Write(ref _failure, e);
                return;
            }
        }
    }
}
