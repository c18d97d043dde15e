namespace Quorum.Managed.Cli.Tests;

/// <summary>
/// What the options do not tell: the few words that whatis(1) and apropos(1) show of a page, and its examples.
/// </summary>
internal static class ManPageTexts
{
    public static (string What, (string Command, string Effect)[] Examples) Of(string page) => page switch
    {
        "quorum" => ("ask corosync whether this node has quorum",
        [
            ("quorum status", "Show whether this node has quorum and why, and how to get lost quorum back."),
            ("quorum check --without . && systemctl reboot", "Reboot this node if the others stay quorate without it."),
        ]),
        "quorum-status" => ("show whether this node has quorum, and why",
        [
            ("quorum status", "Show the quorum state, the members and the votes, and how to get lost quorum back."),
            ("quorum status --json | jq .votesToSpare", "Print how many votes can be lost without losing quorum."),
        ]),
        "quorum-watch" => ("follow changes of quorum and membership",
        [
            ("quorum watch", "Show a live table until Ctrl-C."),
            ("quorum watch --json >>/var/log/quorum.json", "Write one JSON object for each change."),
        ]),
        "quorum-check" => ("ask once whether this node has quorum",
        [
            ("quorum check || echo stay away", "Print a warning if this node is not quorate, or if that is unknown."),
            ("quorum check --without . && systemctl reboot", "Reboot this node if the others stay quorate without it."),
            ("quorum check --quiet && /usr/local/bin/backup.sh",
                "In a crontab: run the job only if this node is quorate. If it is not, cron sends no mail."),
        ]),
        "quorum-nodes" => ("list the nodes of the cluster",
        [
            ("quorum nodes", "List each node's id, name, votes, state and addresses."),
            ("quorum nodes --follow", "Show a live table until Ctrl-C."),
        ]),
        "quorum-links" => ("list this node's links to the other nodes",
        [
            ("quorum links || echo a link is down", "Print a warning if a link is down, or if that is unknown."),
            ("quorum links --all", "Show which nodes reach each other. The other nodes must run quorum-gateway."),
        ]),
        "quorum-map" => ("show corosync's configuration and statistics",
        [
            ("quorum map totem.", "Show the keys that begin with totem."),
            ("quorum map runtime.members. --follow", "Show the members, and then each change."),
        ]),
        "quorum-leaders" => ("show who leads each election",
        [
            ("quorum leaders", "List all elections with their leaders."),
            ("quorum leaders billing", "Show who leads the election billing."),
        ]),
        "quorum-wait" => ("wait until this node has quorum",
        [
            ("quorum wait --timeout 5m", "Wait for at most 5 minutes, for example after a reboot."),
            ("quorum wait --standby billing --timeout 5m && systemctl restart billing",
                "Restart this node's process of the election billing, but only when another node leads or is ready "
                + "to."),
            ("quorum wait --leader cron-leader --timeout 2m --quiet && "
                + "quorum exec --leader backup --timeout 2m -- /usr/local/bin/backup.sh",
                "In a crontab of each node: run the job on the node where the service quorum-leader@cron-leader leads. "
                + "The timeout leaves time to replace a leader that has just died. exec keeps two runs from "
                + "overlapping."),
        ]),
        "quorum-exec" => ("run a command only while this node has quorum",
        [
            ("quorum exec --restart -- /usr/sbin/my-service",
                "Run the service while this node is quorate, and start it again when quorum is back."),
            ("quorum exec --restart --leader billing -- /usr/sbin/my-service",
                "On each of three nodes, without Pacemaker: run the service on one node at a time."),
            ("quorum exec --restart --leader billing --leader-source pacemaker -- /usr/sbin/my-service",
                "On every node: run the service where Pacemaker runs the leader resource billing."),
        ]),
        "quorum-simulate" => ("serve a simulated corosync cluster",
        [
            ("quorum simulate", "Simulate node 1 of three. Type help to list the commands that change the cluster."),
            ("QUORUM_ENDPOINT=abstract:quorum-simulator quorum status", "In another terminal: ask the simulated node."),
        ]),
        "quorum-demo" => ("see a simulated node lose and regain quorum",
        [
            ("quorum demo", "Run the demo, which takes twenty seconds and does not need corosync."),
        ]),
        "quorum-gateway" => ("serve a node's quorum over HTTP, to Prometheus and in a file",
        [
            ("quorum-gateway", "Serve http://127.0.0.1:9764, only to this machine."),
            ("curl -f http://127.0.0.1:9764/readyz", "Succeed only while this node has quorum."),
        ]),
        _ => throw new ArgumentException($"Write a few words and an example for {page}.", nameof(page)),
    };
}
