"""Debian's package starts corosync as a cluster of one node. The manual's steps must end that."""
import re

import manual
from cluster import until
from program import Program

FILE = "/etc/corosync/corosync.conf"
INSTALL, ADD = "docs/install.md", "docs/node-list.md"


def warning():
    return manual.line("docs/troubleshooting.md", "cluster of one node")


def install_corosync(node):
    node.run("systemctl stop corosync; dpkg --purge --force-depends corosync; dpkg -i /srv/corosync_*.deb")


def until_alone(node):
    node.until("quorum check 2>&1 | grep 'that its package starts'")
    assert not node.succeeds("quorum status")


def until_members(node, command, pattern, count):
    node.until(f"[ $({command} | grep -c '{pattern}') = {count} ]")
    assert warning() not in node.run("quorum status")


def test_steps_for_one_machine_give_it_quorum_and_leave_a_real_cluster_alone(cluster):
    member, _, single = cluster.boot(3)
    steps = manual.block(INSTALL, "--no-upgrade")
    install_corosync(single)
    until_alone(single)
    single.run(steps)
    single.until("quorum check")
    assert single.run("quorum status").splitlines()[-1] == warning()
    single.run("quorum exec --leader trial -- true")

    # Many real clusters have kept the package's name.
    member.run(f"sed -i 's/cluster_name: .*/cluster_name: debian/' {FILE}")
    for node in member, single:
        before = node.run(f"cat {FILE}"), node.show("corosync", "MainPID")
        assert "configured already" in node.run(steps)
        assert (node.run(f"cat {FILE}"), node.show("corosync", "MainPID")) == before


def test_new_cluster_and_new_node_leave_the_cluster_of_one_that_the_package_starts(cluster):
    *old, new = cluster.boot(4)
    four = new.run(f"cat {FILE}") + "\n"
    three = re.sub(r" node {\n  name: node4\n.*?}\n", "", four, flags=re.DOTALL)
    for node in cluster.nodes:
        install_corosync(node)

    # Neither a start nor a reload makes corosync take the file.
    for node in old:
        node.write(FILE, three)
        node.run("systemctl start corosync; corosync-cfgtool -R || :")
    until_alone(old[0])
    for node in old:
        node.run(manual.span(INSTALL, "systemctl restart"))
    for node in old:
        until_members(node, manual.span(INSTALL, "corosync-quorumtool"), " node[0-9]", 3)
    program = Program(cluster, "quorum-leader@billing", 0)
    for node in old:
        node.run(f"systemctl start {program.unit}")
    until(program.events, "the cluster has a leader")

    # A reboot between the steps starts corosync again, with the package's file.
    new.run(manual.span(ADD, "systemctl stop"))
    assert new.state("corosync") == "inactive"
    new.reboot()
    for node in cluster.nodes:
        node.write(FILE, four)
    old[0].run("corosync-cfgtool -R")
    until_alone(new)
    assert "node2" not in new.run("quorum nodes")

    # A program that is started too early does not lead. Its error names the cure, and that cure works.
    new.run(f"systemctl start {program.unit}")
    new.until(f"journalctl -u {program.unit} | grep 'that its package starts'")
    assert program.history(new) == []
    new.run(manual.span(ADD, "systemctl restart"))
    until_members(new, "quorum nodes", " member ", 4)
    new.run(f"systemctl start {program.unit}")
    for node in cluster.nodes:
        node.until("quorum leaders billing | grep 'billing: node'")
    assert "overlap" not in [event.what for event in program.events()]
