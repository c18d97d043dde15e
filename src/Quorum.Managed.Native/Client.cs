using Quorum.Managed.Protocol;

namespace Quorum.Managed.Native;

// What a quorum_handle_t stands for: a connection that waits as long as libquorum does, and the program's pointers.
internal sealed unsafe class Client
{
    // Where the event goes that this thread is taking.
    [ThreadStatic]
    private static Notification* t_next;

    // Connects. A callback is the address of a function of the program, or 0.
    public Client(QuorumModel model, nint quorumCallback, nint nodeListCallback) =>
        Connection = QuorumConnection.Connect(new QuorumConnectionOptions
        {
            Model = model,
            ConnectTimeout = Timeout.InfiniteTimeSpan,
            RequestTimeout = Timeout.InfiniteTimeSpan,
            WaitsForStart = false,
            SharesEvents = true,
            // The smallest rings are the quickest to make. They hold some 240 events, and the daemon keeps the rest.
            MaxMessageSize = WireLimits.MinMaxMessageSize,
            Callbacks = new()
            {
                QuorumChanged = (_, now) =>
                    t_next->Set(quorumCallback, NotificationKind.QuorumV1, now.Quorate, now.RingId, now.Members),
                NodeListChanged = (_, now) =>
                {
                    t_next->Set(nodeListCallback, NotificationKind.NodeList, false, now.RingId, now.Members);
                    t_next->Joined.Set(now.Joined);
                    t_next->Left.Set(now.Left);
                },
            },
            CallbacksV0 = new()
            {
                QuorumChanged = (_, now) =>
                {
                    RingId ring = new(default, now.RingSequence);
                    t_next->Set(quorumCallback, NotificationKind.QuorumV0, now.Quorate, ring, now.Members);
                },
            },
        });

    public QuorumConnection Connection { get; }

    public nint Context { get; set; }

    // Takes the next event if there is one. Never waits.
    public bool TryTake(Notification* next)
    {
        t_next = next;
        if (Connection.Dispatch(DispatchFlags.OneNonBlocking) == 0)
        {
            return false;
        }

        // The callbacks of the two models have different arguments, so an event of the other model must reach neither.
        if (next->Kind == NotificationKind.QuorumV0 != (Connection.Model == QuorumModel.V0))
        {
            next->Callback = 0;
        }

        return true;
    }
}
