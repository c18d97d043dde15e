// A program written for commit ce32e9d3. It must continue to compile and to run, so it is never changed.
using Quorum.Managed;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

TimeSpan timeout = TimeSpan.FromMinutes(2);
Check(Errno.EADDRINUSE == 98, "the number of the error");

// After a fallback to model V0, a program that has only the callbacks of model V1 still hears of a loss of quorum.
await using QuorumSimulator old = QuorumSimulator.Start();
using IDisposable withoutModelV1 = old.Inject(SimulatorFault.AnswerError(CorosyncError.InvalidParam).Times(1));
List<bool> answers = [];
using QuorumConnection connection = QuorumConnection.Connect(new QuorumConnectionOptions
{
    Endpoint = QuorumEndpoint.Parse(old.Endpoint),
    ConnectTimeout = timeout,
    RequestTimeout = timeout,
    FallBackToV0 = true,
    Callbacks = new QuorumCallbacks { QuorumChanged = (_, now) => answers.Add(now.Quorate) },
});
Check(connection.Model == QuorumModel.V0, "the fallback");
connection.TrackStart(TrackFlags.Changes);
old.Cluster.Partition([1], [2, 3]);
while (!answers.Contains(false))
{
    connection.Dispatch(DispatchFlags.One);
}

Check(answers[0], "the state before the partition");

// AnswerError also reaches the other services.
await using QuorumSimulator simulator = QuorumSimulator.Start();
using VoteQuorumConnection votes = VoteQuorumConnection.Connect(new()
{
    Endpoint = QuorumEndpoint.Parse(simulator.Endpoint),
    ConnectTimeout = timeout,
    RequestTimeout = timeout,
});
CorosyncError? error = null;
using (simulator.Inject(SimulatorFault.AnswerError(CorosyncError.NoMemory)))
{
    try
    {
        votes.GetInfo();
    }
    catch (QuorumRefusedException refused)
    {
        error = refused.Error;
    }
}

Check(error == CorosyncError.NoMemory, "the injected error");
Check(votes.GetInfo()?.TotalVotes == 3, "the answer after the fault");
Console.WriteLine("all right");

static void Check(bool holds, string what)
{
    if (!holds)
    {
        throw new InvalidOperationException(what);
    }
}
