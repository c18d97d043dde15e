using System.Globalization;
using Prometheus;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Gateway;

// The metrics, as Prometheus reads them. Each scrape fills a registry of its own: no series of a node that is gone
// stays behind. The names that begin with ha_cluster_ are those of ha_cluster_exporter.
internal sealed class GatewayMetrics(
    Monitors monitors,
    Leaders leaders,
    LeaderGroups groups,
    ClusterPoller poller,
    PacemakerPoller pacemaker,
    NodeLabels names,
    ChangeHistory history,
    OutputProblems outputs)
{
    private const double Microseconds = 1_000_000;

    private static readonly QuorumState[] States = [QuorumState.Quorate, QuorumState.Inquorate, QuorumState.Unknown];

    public async Task ServeAsync(HttpContext context)
    {
        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        if (HttpMethods.IsHead(context.Request.Method))
        {
            return;
        }

        CollectorRegistry registry = Prometheus.Metrics.NewCustomRegistry();
        PacemakerReading? reading = pacemaker.Latest;
        Fill(Prometheus.Metrics.WithCustomRegistry(registry), reading);
        await registry.CollectAndExportAsTextAsync(context.Response.Body, context.RequestAborted);
        if (reading is not null)
        {
            await context.Response.Body.WriteAsync(reading.Series, context.RequestAborted);
        }
    }

    private void Fill(MetricFactory factory, PacemakerReading? reading)
    {
        QuorumSnapshot snapshot = monitors.Ready.Current;
        PolledCluster cluster = poller.Latest;
        FillState(factory, snapshot);
        FillVotes(factory, snapshot, cluster.View);
        QuorumExplanation? explanation = cluster.Explain(snapshot);
        if (cluster.View.Votes is not null)
        {
            factory.CreateGauge(
                "quorum_split_brain_possible",
                "Whether another side can be quorate beside this one, or a setting is unsafe.")
                .Set(explanation is { CanBeSplit: true } || UnsafeSetting.Of(cluster.View).Count > 0 ? 1 : 0);
        }

        if (explanation?.VotesToSpare is { } spare)
        {
            factory.CreateGauge(
                "quorum_votes_to_spare", "Votes that can go before quorum is lost; missing ones below zero.")
                .Set(spare);
        }

        foreach (ILeaderElection election in leaders.Elections)
        {
            FillElection(factory, election);
        }

        Gauge failed = factory.CreateGauge(
            "quorum_output_failed", "Whether an address, a state file or the command fails.", "output");
        foreach ((string output, string? problem) in outputs.All)
        {
            failed.WithLabels(output).Set(problem is null ? 0 : 1);
        }

        FillLinks(factory, cluster);
        FillParts(factory, cluster.View);
        FillSources(factory, cluster, reading);
    }

    private void FillElection(MetricFactory factory, ILeaderElection election)
    {
        factory.CreateGauge("quorum_leader", "Whether this node leads in an election.", "election")
            .WithLabels(election.Name).Set(leaders.LeadsHere(election) ? 1 : 0);
        Gauge program = factory.CreateGauge(
            "quorum_leader_program", "Whether a program leads on the leader's node.", "election");
        if (groups.ProgramLeads(election) is { } leads)
        {
            program.WithLabels(election.Name).Set(leads ? 1 : 0);
        }

        Gauge standbys = factory.CreateGauge(
            "quorum_leader_standbys", "Candidates beside an elected leader, including suspended ones.", "election");
        Gauge elsewhere = factory.CreateGauge(
            "quorum_leader_standbys_elsewhere",
            "Candidates on other nodes than an elected leader's, including suspended ones.",
            "election");
        if (groups.Standbys(election) is { } count)
        {
            standbys.WithLabels(election.Name).Set(count.All);
            elsewhere.WithLabels(election.Name).Set(count.Elsewhere);
        }
    }

    private void FillState(MetricFactory factory, QuorumSnapshot snapshot)
    {
        factory.CreateGauge(
            "ha_cluster_corosync_quorate", "Whether the node is quorate: 1, or 0 for not and for unknown.")
            .Set(snapshot.IsQuorate ? 1 : 0);
        Gauge states = factory.CreateGauge("quorum_state", "1 for the state that holds, 0 for the others.", "state");
        Counter transitions = factory.CreateCounter(
            "quorum_transitions_total", "How often each state was reached since the gateway started.", "state");
        foreach (QuorumState state in States)
        {
            states.WithLabels(QuorumStateNames.NameOf(state)).Set(snapshot.State == state ? 1 : 0);
            transitions.WithLabels(QuorumStateNames.NameOf(state)).IncTo(history.Transitions(state));
        }

        Gauge lease = factory.CreateGauge(
            "quorum_lease_remaining_seconds",
            "How long quorate holds if nothing more is heard; 0 if it does not.");
        lease.Set(monitors.Alone.LeaseRemaining?.TotalSeconds ?? 0);
        if (snapshot.IsExclusive is { } isExclusive)
        {
            factory.CreateGauge(
                "quorum_exclusive",
                "Whether the members have the majority of the configured votes; missing unless the node is quorate.")
                .Set(isExclusive ? 1 : 0);
        }

        if (monitors.Ready.ConfirmationAge is { } age)
        {
            factory.CreateGauge("quorum_confirmation_age_seconds", "Time since corosync last confirmed the state.")
                .Set(age.TotalSeconds);
        }

        factory.CreateGauge("quorum_members", "Nodes in the membership that was last known.")
            .Set(snapshot.Members.Count);
        if (snapshot.RingId is { } ring)
        {
            factory.CreateGauge("quorum_ring_sequence", "Sequence number of the membership that was last known.")
                .Set(ring.Sequence);
        }
    }

    // A member's votes count while it is a member.
    private void FillVotes(MetricFactory factory, QuorumSnapshot snapshot, ClusterView view)
    {
        if (view.Votes is { } votes)
        {
            Gauge counted = factory.CreateGauge(
                "ha_cluster_corosync_quorum_votes", "Cluster quorum votes; one line per type.", "type");
            counted.WithLabels("expected_votes").Set(votes.Expected);
            counted.WithLabels("highest_expected").Set(votes.HighestExpected);
            counted.WithLabels("total_votes").Set(votes.Total);
            counted.WithLabels("quorum").Set(votes.Quorum);
        }

        Gauge memberVotes = factory.CreateGauge(
            "ha_cluster_corosync_member_votes",
            "How many votes each member node has contributed with to the current quorum.",
            "local",
            "node",
            "node_id");
        Gauge members = factory.CreateGauge(
            "quorum_node_member", "Whether a configured node is a member.", "node", "node_id");
        foreach (ClusterNode node in view.Nodes)
        {
            string id = node.Id.ToString();
            string name = names.Of(node);
            bool isMember = snapshot.Members.Contains(node.Id);
            members.WithLabels(name, id).Set(isMember ? 1 : 0);
            if (isMember && node.Votes is { } vote)
            {
                memberVotes.WithLabels(node.IsLocal ? "true" : "false", name, id).Set(vote);
            }
        }

        // ha_cluster_exporter lists a quorum device as node 0, with the votes that it gives this node now.
        if (view.Votes is { } all && all.Flags.HasFlag(VoteQuorumFlags.DeviceRegistered))
        {
            memberVotes.WithLabels("false", all.DeviceName, "0")
                .Set(all.Flags.HasFlag(VoteQuorumFlags.DeviceCastsVote) ? all.DeviceVotes : 0);
        }

        factory.CreateGauge("quorum_cluster_info", "1, with the cluster's name and transport.", "cluster", "transport")
            .WithLabels(view.ClusterName ?? "", view.Transport ?? "").Set(1);
        if (view.SettingsHash is { } hash)
        {
            factory.CreateGauge(
                "quorum_settings_hash", "Hash of the settings that a lease needs to be equal on all nodes.", "cluster")
                .WithLabels(view.ClusterName ?? "").Set(hash);
        }
    }

    // "Ring" is the older name for a link number here: it is healthy while each link of that number to a member is up.
    // As in ha_cluster_exporter a node that is gone is no fault of a ring: an alert would fire at each planned stop.
    private void FillLinks(MetricFactory factory, PolledCluster cluster)
    {
        ClusterLink[] links = [.. ClusterLink.Of(cluster.View)];
        if (links.Length == 0)
        {
            return;
        }

        ClusterView view = cluster.View;
        Gauge rings = factory.CreateGauge(
            "ha_cluster_corosync_rings",
            "The status of each Corosync ring; 1 means healthy, 0 means faulty.",
            "ring_id",
            "node_id",
            "number",
            "address");
        int faulty = 0;
        foreach (IGrouping<int, ClusterLink> ring in links.GroupBy(static link => link.Link.Number))
        {
            bool isHealthy = ring.All(static link => link.IsUp || link.Node.State != ClusterNodeState.Member);
            faulty += isHealthy ? 0 : 1;
            rings.WithLabels(
                view.RingId?.ToString() ?? "",
                view.LocalNode?.ToString() ?? "",
                ring.Key.ToString(CultureInfo.InvariantCulture),
                OwnAddress(view, ring.First())).Set(isHealthy ? 1 : 0);
        }

        factory.CreateGauge("ha_cluster_corosync_ring_errors", "The total number of faulty corosync rings.")
            .Set(faulty);
        string[] labels = ["node", "node_id", "link"];
        Gauge up = factory.CreateGauge("quorum_link_up", "Whether a link to another node works.", labels);
        Gauge mtu = factory.CreateGauge("quorum_link_mtu_bytes", "Bytes of a packet on the link.", labels);
        Gauge latency = factory.CreateGauge("quorum_link_latency_seconds", "Mean latency that knet measures.", labels);
        Counter downs = factory.CreateCounter("quorum_link_down_total", "How often the link went down.", labels);
        foreach (ClusterLink link in links)
        {
            string id = link.Node.Id.ToString();
            string[] values =
                [names.Of(link.Node), id, link.Link.Number.ToString(CultureInfo.InvariantCulture)];
            up.WithLabels(values).Set(link.IsUp ? 1 : 0);
            mtu.WithLabels(values).Set(link.Link.Mtu);
            LinkStatistics? statistics = cluster.StatisticsOf(link);
            if (statistics?.LatencyMicroseconds is { } mean)
            {
                latency.WithLabels(values).Set(mean / Microseconds);
            }

            if (statistics?.DownCount is { } count)
            {
                downs.WithLabels(values).IncTo(count);
            }
        }
    }

    // Only a transport that tests its links reports both ends. With the others there is one link.
    private static string OwnAddress(ClusterView view, ClusterLink link) =>
        link.Link.Destination.Length > 0 ? link.Link.Source
        : view.Nodes.FirstOrDefault(static node => node.IsLocal) is { Addresses: [var address, ..] } ? address
        : "";

    private static void FillParts(MetricFactory factory, ClusterView view)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        Gauge missing = factory.CreateGauge(
            "quorum_part_missing", "Whether a service of corosync could not be read.", "part");
        Gauge age = factory.CreateGauge(
            "quorum_part_age_seconds", "Time since a service of corosync was read.", "part");
        foreach (ClusterPart part in view.Parts)
        {
            missing.WithLabels(Names.Of(part.Kind)).Set(part.IsMissing ? 1 : 0);
            if (part.AgeAt(now) is { } seconds)
            {
                age.WithLabels(Names.Of(part.Kind)).Set(seconds.TotalSeconds);
            }
        }
    }

    // ha_cluster_exporter asks its sources during the scrape. Here it is the last time that they were asked.
    private static void FillSources(MetricFactory factory, PolledCluster cluster, PacemakerReading? reading)
    {
        Gauge durations = factory.CreateGauge(
            "ha_cluster_scrape_duration_seconds", "How long the last reading of a source took.", "collector");
        Gauge successes = factory.CreateGauge(
            "ha_cluster_scrape_success", "Whether the last reading of a source succeeded.", "collector");
        if (cluster.Duration is { } duration)
        {
            Set("corosync", duration, !cluster.View.Parts.Any(static part => part.IsMissing));
        }

        if (reading is not null)
        {
            Set("pacemaker", reading.Duration, reading.IsComplete);
        }

        void Set(string source, TimeSpan time, bool isRead)
        {
            durations.WithLabels(source).Set(time.TotalSeconds);
            successes.WithLabels(source).Set(isRead ? 1 : 0);
        }
    }
}
