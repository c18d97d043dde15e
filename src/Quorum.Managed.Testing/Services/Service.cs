using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// Writes a message and returns its length.
internal delegate int MessageWriter(Span<byte> destination);

// One service of a simulated daemon, with a session for each of its clients. Its members, and those of its sessions,
// may only be used while the cluster's mutex is held.
internal class Service(string name, Func<Service, SimulatorConnection, Session> newSession)
{
    private readonly List<Session> _sessions = [];

    // The service's name in its address and in the names of the channels' files.
    public string Name => name;

    // The sessions in the order in which the clients connected. This is a copy, because a client with a corrupt ring is
    // disconnected, and removed, while the caller goes through the list.
    public Session[] Sessions => [.. _sessions];

    public Session Open(SimulatorConnection connection)
    {
        Session session = newSession(this, connection);
        _sessions.Add(session);
        return session;
    }

    public void Close(Session session, bool orderly)
    {
        _sessions.Remove(session);
        session.OnClosed(orderly);
    }

    // Called when the node's daemon has started, or when a simulator begins to serve it.
    public virtual void OnStarted()
    {
    }

    // Called when the daemon starts or stops hanging, or when the node's place in the ring has changed.
    public virtual void OnRunning(bool isHung)
    {
    }

    // Called when the node has a new ring. The lists have the nodes that joined and left since the previous ring.
    public virtual void OnMembership(NodeId[] joined, NodeId[] left) =>
        ForEach<TrackingSession>(session => session.OnMembership(joined, left));

    // Called when the node has a new ring, or when quorum has changed in the same ring.
    public virtual void OnQuorum() => ForEach<TrackingSession>(static session => session.OnQuorum());

    // Called when the expected votes were set. A change of quorum may follow.
    public void OnExpectedVotes() => ForEach<TrackingSession>(static session => session.OnExpectedVotes());

    public void ForEach<T>(Action<T> action)
    {
        foreach (T session in Sessions.OfType<T>())
        {
            action(session);
        }
    }
}

// What a service knows about one client.
internal abstract class Session(SimulatorConnection connection)
{
    public int QueuedEvents => connection.QueuedEvents;

    // Returns the answer to a request, or null if the request has no answer. A WireFormatException is answered with a
    // refusal.
    public abstract MessageWriter? Answer(int requestId, ReadOnlySpan<byte> request);

    // Whether SimulatorFault.AnswerError applies to a request.
    public virtual bool CanFail(int requestId, ReadOnlySpan<byte> request) => true;

    // Called when the connection has ended. orderly is false if the daemon was killed.
    public virtual void OnClosed(bool orderly)
    {
    }

    public void Send(MessageWriter message) => connection.Send(message);
}

// A session of quorum or of votequorum. Both send the node list and the quorum to clients that track.
internal abstract class TrackingSession(SimulatorConnection connection) : Session(connection)
{
    // The number that the client has chosen for its events. Only votequorum has it. Null while the client does not
    // track.
    protected ulong? Context { get; private set; }

    public void OnMembership(NodeId[] joined, NodeId[] left)
    {
        if (Context is { } context)
        {
            SendNodeList(context, joined, left);
        }
    }

    public virtual void OnQuorum()
    {
        if (Context is { } context)
        {
            SendQuorum(context);
        }
    }

    public virtual void OnExpectedVotes()
    {
    }

    protected abstract void SendNodeList(ulong context, NodeId[] joined, NodeId[] left);

    protected abstract void SendQuorum(ulong context);

    // The current state is sent before the response, even to a client that is already tracking. Measured: such a client
    // keeps its first context, and a request without any flag does not change the tracking.
    protected CorosyncError StartTracking(TrackFlags flags, ulong context = 0)
    {
        if ((flags & (TrackFlags.Current | TrackFlags.Changes)) != TrackFlags.None)
        {
            SendNodeList(context, [], []);
            SendQuorum(context);
        }

        if (Context is not null)
        {
            return CorosyncError.Exist;
        }

        Context = (flags & (TrackFlags.Changes | TrackFlags.ChangesOnly)) != TrackFlags.None ? context : null;
        return CorosyncError.Ok;
    }

    protected CorosyncError StopTracking()
    {
        bool tracked = Context is not null;
        Context = null;
        return tracked ? CorosyncError.Ok : CorosyncError.NotExist;
    }
}
