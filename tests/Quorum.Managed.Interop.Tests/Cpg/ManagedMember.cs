using System.Runtime.InteropServices;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cpg;

/// <summary>A member through this library.</summary>
internal sealed class ManagedMember : CpgTranscript
{
    public ManagedMember(NetworkNamespace network, string group, CpgConnectionOptions? options = null)
    {
        Connection = Connect(network, (options ?? new()) with
        {
            Callbacks = new()
            {
                MessageReceived = (_, message) =>
                    AddMessage(message.NodeId.Value, message.ProcessId, message.Message),
                GroupChanged = (_, change) => AddChange(change.Members, change.Joined, change.Left),
                RingChanged = (_, ring) => AddRing(
                    ring.RingId.NodeId.Value,
                    ring.RingId.Sequence,
                    MemoryMarshal.Cast<NodeId, uint>(ring.Members)),
            },
        });
        Connection.Join(group);
    }

    public CpgConnection Connection { get; }

    public static CpgConnection Connect(NetworkNamespace network, CpgConnectionOptions? options = null) =>
        network.Run(() => CpgConnection.Connect((options ?? new()) with
        {
            Endpoint = QuorumEndpoint.Abstract("quorum"),
            ConnectTimeout = Wait.Bound,
            RequestTimeout = Wait.Bound,
        }));

    public override void Pump() => Connection.Dispatch(DispatchFlags.All);

    public override void Send(ReadOnlySpan<byte> message) => Connection.Send(message);

    public override void Leave() => Connection.Leave();

    public override void Dispose() => Connection.Dispose();
}
