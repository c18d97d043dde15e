using Quorum.Managed;
using Quorum.Managed.Protocol;

QuorumConnectionOptions options = new()
{
    Model = QuorumModel.V1,
    Callbacks = new QuorumCallbacks { NodeListChanged = OnNodeList, QuorumChanged = OnQuorum },
    Context = "follower",
};

try
{
    using QuorumConnection connection = QuorumConnection.Connect(options);  // quorum_model_initialize
    Console.WriteLine($"quorum type: {connection.QuorumType}");
    connection.TrackStart(TrackFlags.Changes);                              // quorum_trackstart
    connection.Dispatch(DispatchFlags.Blocking);                            // quorum_dispatch
}
catch (QuorumException e)
{
    Console.Error.WriteLine($"{e.Error}: {e.Message}");
    Environment.ExitCode = 1;
}

static void OnNodeList(QuorumConnection connection, NodeListChangedEvent now) => Console.WriteLine(
    $"{connection.Context}: ring {now.RingId}, members {NodeList.Create(now.Members)}, "
    + $"joined {NodeList.Create(now.Joined)}, left {NodeList.Create(now.Left)}");

static void OnQuorum(QuorumConnection connection, QuorumChangedEvent now) =>
    Console.WriteLine($"{connection.Context}: ring {now.RingId}, quorate {now.Quorate}");
