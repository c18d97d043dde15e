namespace Quorum.Managed.Simulation.Tests;

// What goes wrong in one change of the node list, and how long it takes the administrator to notice that.
// Refusing: their files have a mistake. Forgotten: they keep their old files.
internal readonly record struct Slip(TimeSpan NoticedAfter, NodeSet Refusing = default, NodeSet Forgotten = default);

// Adds, removes and replaces nodes. Each change begins at once, whatever the state of the cluster, but only after every
// node has taken the change before: docs/node-list.md.
internal sealed class Administrator(World world)
{
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    public bool IsBusy { get; private set; }

    // The changes that have begun.
    public int Changes { get; private set; }

    public bool CanAdd => Listed.Count < world.Setup.MostNodes;

    public bool CanRemove => Listed.Count > 3;

    private Cluster Cluster => world.Cluster;

    private NodeSet Listed => Cluster.Configuration.All;

    // The first node stays, because the checker knows the names by it.
    public Node[] Removable => [.. Cluster.Nodes.Where(static node => node.Id != 1)];

    // startsAfter: when the new node is switched on. With a negative time it is on before the reload.
    public Node Add(Slip slip, TimeSpan startsAfter)
    {
        Node node = NewNode();
        Begin(AddAsync(node, Listed + NodeSet.Of(node.Id), slip, startsAfter));
        return node;
    }

    // offAfter: when the node is switched off. With a positive time it still runs, or hangs, when it is deleted.
    public void Remove(Node node, Slip slip, TimeSpan offAfter) => Begin(RemoveAsync(node, slip, offAfter));

    // A new machine gets the id and the address of the dead one, so the list stays as it is.
    public void ReplaceWithSameId(Node node, TimeSpan after)
    {
        Begin(ReplaceAsync());

        async Task ReplaceAsync()
        {
            world.Retire(node);
            await Scheduler.Sleep(after);
            world.SwitchOn(Cluster.Install(node.Id));
        }
    }

    // The successor has another id. It is added before the dead node is removed, or after that, or in the same reload.
    public void Replace(Node node, Slip slip, TimeSpan after)
    {
        Node successor = NewNode();
        (NodeSet dead, NodeSet added) = (NodeSet.Of(node.Id), NodeSet.Of(successor.Id));
        Begin(ReplaceAsync(Chance.Of(Listed + added, Listed - dead, Listed + added - dead), Listed + added - dead));

        async Task ReplaceAsync(params NodeSet[] lists)
        {
            world.Retire(node);
            await Scheduler.Sleep(after);
            foreach (NodeSet list in lists.Distinct())
            {
                await (list.HasAll(added) && !Listed.HasAll(added)
                    ? AddAsync(successor, list, slip, Chance.UpTo(after))
                    : ChangeAsync(list, slip));
            }
        }
    }

    // The file is taken back, so the list is the same in the end.
    public void Attempt(NodeSet list, TimeSpan noticedAfter)
    {
        Begin(AttemptAsync());

        async Task AttemptAsync()
        {
            Send(world.Setup.With(list), new Slip(noticedAfter, Refusing: Listed));
            await Scheduler.Sleep(noticedAfter);
            await CorrectAsync();
        }
    }

    // The new node never starts.
    public void AddAndTakeBack(TimeSpan after)
    {
        Begin(ChangeTwiceAsync(Listed));

        async Task ChangeTwiceAsync(NodeSet list)
        {
            await ChangeAsync(list + NodeSet.Of((NodeSet.UpTo(8) - list).Lowest), new Slip(after));
            await ChangeAsync(list, new Slip(Round));
        }
    }

    private void Begin(Task change)
    {
        (IsBusy, Changes) = (true, Changes + 1);
        Verdict.Watch(EndAsync());

        async Task EndAsync()
        {
            await change;
            Story.Tell($"all nodes have the list {Listed}");
            IsBusy = false;
        }
    }

    // It can have the id of a node that was removed.
    private Node NewNode() => Cluster.Install((int)Chance.Of((NodeSet.UpTo(8) - Listed).Ids[..2]).Value);

    private async Task AddAsync(Node node, NodeSet list, Slip slip, TimeSpan startsAfter)
    {
        node.File = world.Setup.With(list);
        Task started = StartAsync();
        await Scheduler.Sleep(startsAfter < TimeSpan.Zero ? -startsAfter : TimeSpan.Zero);
        await ChangeAsync(list, slip);
        await started;

        async Task StartAsync()
        {
            await Scheduler.Sleep(startsAfter > TimeSpan.Zero ? startsAfter : TimeSpan.Zero);
            world.SwitchOn(node);
        }
    }

    private async Task RemoveAsync(Node node, Slip slip, TimeSpan offAfter)
    {
        Task retired = RetireAsync();
        await Scheduler.Sleep(offAfter < TimeSpan.Zero ? -offAfter : TimeSpan.Zero);
        await ChangeAsync(Listed - NodeSet.Of(node.Id), slip);
        await retired;

        async Task RetireAsync()
        {
            await Scheduler.Sleep(offAfter > TimeSpan.Zero ? offAfter : TimeSpan.Zero);
            world.Retire(node);
        }
    }

    private async Task ChangeAsync(NodeSet list, Slip slip)
    {
        Cluster.Configuration = world.Setup.With(list);
        Send(Cluster.Configuration, slip);
        await Scheduler.Sleep(slip.NoticedAfter);
        await CorrectAsync();
    }

    // The reload reaches only the ring in which it is sent.
    private void Send(Configuration file, Slip slip)
    {
        Story.Tell($"the administrator lists the nodes {file.All}"
            + (slip.Refusing.Count > 0 ? $", with a mistake on {slip.Refusing}" : "")
            + (slip.Forgotten.Count > 0 ? $", and forgets {slip.Forgotten}" : ""));
        Node[] nodes = [.. Cluster.Nodes.Where(node => Listed.Has(node.Id) && !slip.Forgotten.Has(node.Id))];
        foreach (Node node in nodes)
        {
            (node.File, node.RefusedFile) = slip.Refusing.Has(node.Id) ? (Cluster.Configuration, file) : (file, null);
        }

        Daemon[] daemons = [.. nodes.Select(static node => node.Daemon).OfType<Daemon>().Where(static one => one.Runs)];
        daemons.OrderByDescending(static one => one.RingMates.Count()).FirstOrDefault()?.ReloadAll();
    }

    // Checks each node until all run with the list. A node whose ring keeps changing may never get a reload.
    private async Task CorrectAsync()
    {
        for (int round = 1; ; round++)
        {
            Node[] nodes = [.. Cluster.Nodes.Where(node => Listed.Has(node.Id))];
            Array.ForEach(nodes, node => (node.File, node.RefusedFile) = (Cluster.Configuration, null));
            if (Array.Find(nodes, IsWrong)?.Daemon is not { } wrong)
            {
                return;
            }

            if (round % 8 != 0)
            {
                wrong.ReloadAll();
            }
            else if (wrong.Runs)
            {
                Story.Tell($"the administrator restarts corosync on {wrong.Node}");
                wrong.Kill();
                wrong.Node.StartDaemon();
                Cluster.Disturb();
            }

            await Scheduler.Sleep(Round);
        }

        bool IsWrong(Node node) => node.Daemon is { } daemon && (daemon.HasRefused || node.Configuration.All != Listed);
    }
}
