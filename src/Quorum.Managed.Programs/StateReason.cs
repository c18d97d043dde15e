using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Programs;

// Why a node has the state that it has, in codes. To report each change once, compare these and never the texts: a text
// can name the random folder of a connection, and would be reported again at each attempt to connect, forever.
internal readonly record struct StateReason(QuorumState State, QuorumUnknownReason Unknown, FailureCodes Failure)
{
    public static StateReason Of(QuorumSnapshot snapshot) =>
        new(snapshot.State, snapshot.UnknownReason, FailureCodes.Of(snapshot.Error));
}

// A failure without its text. The default value means that there is no failure.
internal readonly record struct FailureCodes(Type? Type, IpcStage Stage, CorosyncError Error, int Errno)
{
    public static FailureCodes Of(Exception? failure) => failure is QuorumException error
        ? new FailureCodes(typeof(QuorumException), error.Stage, error.Error, error.Errno)
        : new FailureCodes(failure?.GetType(), default, default, 0);
}
