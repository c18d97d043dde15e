namespace Quorum.Managed.Simulation.Tests;

internal enum LinkEffect
{
    Drops,

    // knet would drop the second packet. udpu does not.
    Doubles,

    // The packets arrive together when the fault is repaired, as after a wait for ARP.
    Holds,
}

// The network between the nodes.
internal sealed class Network(Cluster cluster)
{
    // Later packets are lost.
    private const int MostHeld = 20;

    private readonly List<LinkFault> _faults = [];
    private (int Count, Action? Struck) _tokensToLose;

    public bool IsWhole => _faults.Count == 0;

    // Returns the repair. struck: called for each packet that this fault changes.
    public Action Break(LinkEffect effect, NodeSet senders, NodeSet receivers, Action? struck = null)
    {
        LinkFault fault = new(effect, senders, receivers, struck);
        _faults.Add(fault);
        return () =>
        {
            _faults.Remove(fault);
            fault.Held.ForEach(held => cluster[held.Receiver].Daemon?.Receive(held.Packet));
        };
    }

    public Action Cut(NodeSet one, NodeSet other, Action? struck = null) =>
        Break(LinkEffect.Drops, one, other, struck) + Break(LinkEffect.Drops, other, one, struck);

    public void LoseTokens(int count, Action? struck = null) => _tokensToLose = (count, struck);

    public bool ListEachOther(int one, int other) => cluster[one].Links.Has(other) && cluster[other].Links.Has(one);

    public void Send(Packet packet, int receiver, TimeSpan delay = default)
    {
        if (packet is Token && _tokensToLose.Count > 0)
        {
            _tokensToLose.Count--;
            _tokensToLose.Struck?.Invoke();
            cluster.Disturb();
            return;
        }

        Scheduler.After(delay + Chance.Milliseconds(0.1, 0.5), () => Arrive(packet, receiver));
    }

    public void Broadcast(Packet packet, NodeSet receivers)
    {
        foreach (Node node in cluster.Nodes)
        {
            if (receivers.Has(node.Id) && node.Daemon is not null && Strike(LinkEffect.Drops, packet, node.Id) is null)
            {
                Send(packet, node.Id);
            }
        }
    }

    private void Arrive(Packet packet, int receiver)
    {
        if (cluster[receiver].Daemon is not { } daemon || !ListEachOther(packet.Sender, receiver)
            || Strike(LinkEffect.Drops, packet, receiver) is not null)
        {
            return;
        }

        if (Strike(LinkEffect.Holds, packet, receiver) is { } holding)
        {
            if (holding.Held.Count < MostHeld)
            {
                holding.Held.Add((packet, receiver));
            }

            return;
        }

        daemon.Receive(packet);
        if (Strike(LinkEffect.Doubles, packet, receiver) is not null)
        {
            Scheduler.After(Chance.Milliseconds(0, 0.2), () => daemon.Receive(packet));
        }
    }

    // The oldest fault with this effect on the packet's way.
    private LinkFault? Strike(LinkEffect effect, Packet packet, int receiver)
    {
        foreach (LinkFault fault in _faults)
        {
            if (fault.Effect == effect && fault.Senders.Has(packet.Sender) && fault.Receivers.Has(receiver)
                && packet.Sender != receiver)
            {
                fault.Struck?.Invoke();
                return fault;
            }
        }

        return null;
    }

    private sealed record LinkFault(LinkEffect Effect, NodeSet Senders, NodeSet Receivers, Action? Struck)
    {
        public List<(Packet Packet, int Receiver)> Held { get; } = [];
    }
}
