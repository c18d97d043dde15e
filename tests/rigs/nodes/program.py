"""A user's program that needs time to stop, and what it has recorded on all nodes."""
from collections import namedtuple
from contextlib import contextmanager

import manual
from cluster import until

Event = namedtuple("Event", "time node what token")

SCRIPT = """#!/bin/bash
say() {{ echo "$EPOCHREALTIME ${{HOSTNAME#node}} $1 ${{QUORUM_FENCING_TOKEN:-0}}" >>{log}; }}
trap 'say stopping; sleep {stop_time}; say finished; exit 0' TERM
trap 'exit 0' USR1
{lock}
say started
{ready}
while :; do sleep infinity & wait; done
"""
# All processes of a program inherit the lock, and all nodes share one kernel.
LOCK = "exec 9<{log}; flock --nonblock 9 || say overlap"
# A container can have no automount. Like this empty file system, an automount is a mount point without the data.
LIKE_AN_AUTOMOUNT = "mount -t tmpfs none /srv/billing"


def mount_data(node):
    """Mounts /root/far as the data, and creates the file that the units look for."""
    node.run("mount --bind /root/far /srv/billing\n" + manual.block("docs/systemd.md", "touch /srv/billing"))


def script(log, stop_time, ready="", is_leader=True):
    return SCRIPT.format(log=log, stop_time=stop_time, ready=ready, lock=LOCK.format(log=log) if is_leader else "")


class Program:
    # The default is longer than any time that a program has after a fault.
    def __init__(self, cluster, unit, stop_time=10, ready=""):
        self.cluster, self.nodes, self.unit = cluster, [*cluster.nodes], unit
        name = unit.split("@")[-1]
        self.log = cluster.shared / f"{name}.log"
        self.log.touch()
        self.install(name, stop_time, ready)

    def install(self, name, stop_time, ready):
        text = script(f"/shared/{name}.log", stop_time, ready, self.unit.startswith("quorum-leader@"))
        for node in self.nodes:
            node.write(f"/usr/local/bin/{name}", text, 755)

    def enable(self, lines=""):
        for node in self.cluster.nodes if lines else ():
            node.edit(self.unit, lines)
        self.cluster.everywhere(f"systemctl enable --now {self.unit}")
        until(self.events, f"{self.unit} runs its program")
        return self

    def events(self):
        return [Event(float(time), self.nodes[int(number) - 1], what, int(token))
                for time, number, what, token in map(str.split, self.log.read_text().splitlines())]

    def history(self, node):
        return [event.what for event in self.events() if event.node is node]

    def until_started(self, node, times=1):
        until(lambda: self.history(node).count("started") >= times, f"{self.unit} has started {times} times on {node}")

    def leader(self):
        until(lambda: self.events()[-1].what == "started", f"{self.unit} has a leader")
        return self.events()[-1].node

    def expect_running(self, node, step):
        assert node.state(self.unit) == "active", f"{self.unit} stays stopped after {step}"

    def expect_waiting_for_mount(self, node):
        """The unit must keep trying, although systemd's default is to give up after five starts."""
        until(lambda: self.events() or int(node.show(self.unit, "NRestarts")) > 5, f"{self.unit} keeps trying")
        assert not self.events(), f"{self.unit} runs its program without its data"
        assert not node.succeeds("findmnt /srv/billing | grep /root/far"), "the data was mounted"
        assert "/srv/billing" in node.journal(self.unit), f"the journal of {self.unit} does not say what is missing"

    @contextmanager
    def handover(self, step, finishes=True):
        """Gives the leader's node to a step, which must stop the program once. Only then may the next one start."""
        node = self.leader()
        first = len(self.events()) - 1
        yield node
        until(lambda: any(event.what == "started" for event in self.events()[first + 1:]), f"one leads after {step}")
        self.cluster.until_whole()
        self.expect_running(node, step)
        old, *stop, new = self.events()[first:]
        # A fault during a stop sends SIGTERM once more.
        expected = ["stopping", "finished"] if finishes else ["stopping"] * max(len(stop), 1)
        assert [event.what for event in stop] == expected, (step, old, stop, new)
        # Pacemaker's fencing token stays the same while its resource keeps running.
        assert new.token > old.token or (new.token, new.node) == (old.token, node), (step, old, new)
        if finishes:
            self.cluster.notes.append(f"{step}: the next leader began {new.time - stop[-1].time:.1f} s after the end")

    @contextmanager
    def restart(self, node):
        """The step must let the node's program finish, and start it again."""
        before = self.history(node)
        yield
        self.until_started(node, before.count("started") + 1)
        assert self.history(node) == before + ["stopping", "finished", "started"], (self.unit, self.events())
        assert node.state(self.unit) == "active"

    @contextmanager
    def undisturbed(self):
        before = self.events()
        yield
        self.cluster.until_whole()
        assert self.events() == before, (self.unit, self.events()[len(before):])
