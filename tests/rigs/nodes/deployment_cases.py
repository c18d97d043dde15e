"""What docs/leader.md promises for a deployment, with the unit of samples/Leader and the program WebLeader.cs."""
import textwrap

import manual
from cluster import BOUND, Cluster, Node, run, until

SSH = 'ssh() { tests/rigs/nodes/machines on "${1#node}" sh -c "${*:2}"; }\n'


def install(node: Node, version: str, option: str = "") -> None:
    commands = manual.block("samples/Leader/README.md", "systemctl enable").rstrip()
    node.run(f"""cd /root; cp -r /shared/built/web billing; cp /shared/built/billing.service .
        echo {version} >billing/version
        {commands} {option}""")


def start_with_leader_on_node1(cluster: Cluster, version: str) -> None:
    for node in cluster.nodes:
        install(node, version)
        until(lambda: changes(cluster, "work"), "node1 leads")


def changes(cluster: Cluster, part: str) -> list[tuple[float, str, str]]:
    """When the work or the web server has begun or ended, and on which node."""
    lines = [(file.stem, *line.split()) for file in cluster.shared.glob("node*.log")
             for line in file.read_text().splitlines()]
    return sorted((int(time) / 1000, node, what) for node, time, which, what in lines if which == part)


def history(cluster: Cluster, part: str) -> list[str]:
    return [f"{node} {what}" for _, node, what in changes(cluster, part)]


def longest_gap(cluster: Cluster, part: str) -> float:
    """The longest time for which no node has run this part, since it first began."""
    running, since, longest = 0, None, 0.0
    for time, _, what in changes(cluster, part):
        if running == 0 and since is not None:
            longest = max(longest, time - since)
        running, since = running + (1 if what == "begins" else -1), time
    assert running > 0, f"no node runs the {part}"
    return longest


def deploy(cluster: Cluster, version: str) -> bool:
    """Runs the manual's loop, and returns whether it has succeeded."""
    cluster.everywhere(f"echo {version} >/opt/billing/version")
    loop = manual.block("docs/leader.md", "for node in")
    output = run("bash", "-c", f'{SSH}({loop}) 2>&1; echo "exit code $?"', MACHINES=cluster.name, timeout=3 * BOUND)
    until(lambda: history(cluster, "work")[-1].endswith("begins"), "a node leads")
    cluster.notes.append("the loop printed:\n" + textwrap.indent(output, " " * 8))
    cluster.notes.append(f"longest time without a leader: {longest_gap(cluster, 'work'):.1f} s, "
                         f"without any web server: {longest_gap(cluster, 'web'):.1f} s")
    return output.endswith("exit code 0")


def served_version(node: Node) -> str:
    return node.run("curl -fs http://127.0.0.1:8080")


def test_dotnet_deployment_of_a_good_version_goes_node_by_node(cluster: Cluster) -> None:
    cluster.boot()
    start_with_leader_on_node1(cluster, "old")
    assert deploy(cluster, "new")
    assert [served_version(node) for node in cluster.nodes] == ["new"] * 3
    restarts = [f"node{number} {what}" for number in (2, 3, 1) for what in ("ends", "begins")]
    assert history(cluster, "web")[3:] == restarts, history(cluster, "web")
    assert history(cluster, "work")[:-1] == ["node1 begins", "node1 ends"], history(cluster, "work")
    times = [time for time, _, _ in changes(cluster, "web")[3:]]
    longest = max(begin - end for end, begin in zip(times[::2], times[1::2]))
    cluster.notes.append(f"longest time for which one web server was down: {longest:.1f} s")


def test_dotnet_deployment_ends_at_the_first_node_if_the_version(cluster: Cluster, version: str) -> None:
    first, _, third = cluster.boot()
    start_with_leader_on_node1(cluster, "old")
    assert not deploy(cluster, version)
    assert history(cluster, "web")[3:] == ["node2 ends"], history(cluster, "web")
    assert served_version(third) == "old"

    # Even if somebody goes on by hand, a host that is still starting is no standby.
    assert not third.succeeds("systemctl restart billing")
    assert not first.succeeds("quorum wait --standby billing --timeout 30s")
    assert history(cluster, "work") == ["node1 begins"], history(cluster, "work")
    assert served_version(first) == "old"


setattr(test_dotnet_deployment_ends_at_the_first_node_if_the_version, "variants", [("fails-at-once",), ("fails-late",)])


def test_dotnet_deployment_of_a_refused_version_keeps_the_leader_and_its_unit_stays_stopped(cluster: Cluster) -> None:
    first, second, _ = cluster.boot()
    cluster.start_pacemaker()
    start_with_leader_on_node1(cluster, "elects")
    assert not deploy(cluster, "without-a-source")
    assert served_version(first) == "elects"
    assert history(cluster, "work") == ["node1 begins"], history(cluster, "work")
    assert "Source is not set" in second.run("journalctl --sync; journalctl -u billing -p err")

    cluster.everywhere("systemctl stop pacemaker")
    assert second.state("billing") == "failed"
    assert (second.show("billing", "ExecMainStatus"), second.show("billing", "NRestarts")) == ("64", "0")


def test_dotnet_slow_start_is_explained_and_neither_killed_nor_awaited_by_the_boot(cluster: Cluster) -> None:
    [node] = cluster.boot(1)
    install(node, "slow", "--no-block")
    node.reboot()
    node.until("journalctl -b -u billing -p warning | grep 'the host has not finished starting'")
    assert node.show("billing", "ActiveState") == "activating"
    assert node.state("billing") == "active"
    until(lambda: changes(cluster, "work"), "the node leads")
    assert node.show("billing", "NRestarts") == "0"
    assert "Application started" not in node.run("journalctl -b -u billing -p notice")
