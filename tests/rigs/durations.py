#!/usr/bin/env python3
"""Plays faults on a real cluster while "quorum exec --restart --leader" runs a job, and prints a table: how often the
job was stopped, and how long after the fault it ran again. Exits with 1 if two jobs ran at once, or if a fencing token
did not grow. Needs root, corosync and nftables. LeaderFaultTests has the faults of the leader itself.

    tests/rigs/durations.py others 30 15s artifacts/static/quorum
    tests/rigs/durations.py loss 10 30s artifacts/static/quorum --nodes 5

The variables of tests/cluster apply, with corosync's timing as the default.
"""
import argparse
import os
import signal
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[1] / "runner"))
import harness  # noqa: E402

# It uses its whole grace. Each run has a file with its start, its last write and the time of SIGTERM.
JOB = """
import os, signal, struct, sys, time
times = [time.monotonic(), 0, 0]
signal.signal(signal.SIGTERM, lambda *_: times.__setitem__(2, time.monotonic()))
file = os.open(f"{sys.argv[1]}.{os.environ['QUORUM_FENCING_TOKEN']}.{os.getpid()}", os.O_WRONLY | os.O_CREAT)
while True:
    times[1] = time.monotonic()
    os.pwrite(file, struct.pack("ddd", *times), 0)
    time.sleep(0.02)
"""


class Run(NamedTuple):
    start: float
    last: float
    stopped: float
    node: int
    token: int


class Cluster:
    """The nodes, and a candidate on each."""

    def __init__(self, folder: Path, size: int, quorum: Path, duration: str) -> None:
        self.folder, self.nodes, self.quorum, self.duration = folder, range(1, size + 1), quorum, duration
        self.candidates: dict[int, subprocess.Popen[bytes]] = {}

    def others(self, node: int) -> str:
        return " ".join(str(other) for other in self.nodes if other != node)

    def start(self, node: int) -> None:
        with open(self.folder / f"log.{node}", "ab") as log:
            self.candidates[node] = subprocess.Popen(
                [harness.ROOT / "tests/cluster", "exec", str(node), self.quorum, "exec", "--restart",
                 "--leader", "durations", "--lease-duration", self.duration, "--",
                 sys.executable, "-IS", "-c", JOB, str(self.folder / f"run.{node}")],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def drop(self, nodes: list[int], percent: int, seconds: float) -> None:
        rule = f"type filter hook input priority 0; iifname eth0 numgen random mod 100 <= {percent - 1} drop"
        for node in nodes:
            harness.cluster("exec", node, "nft", f"table ip loss {{ chain in {{ {rule}; }}; }}")
        time.sleep(seconds)
        for node in nodes:
            harness.cluster("exec", node, "nft", "delete table ip loss")

    def runs(self) -> list[Run]:
        runs = []
        for path in self.folder.glob("run.*"):
            if data := path.read_bytes():
                runs.append(Run(*struct.unpack("ddd", data), *map(int, path.name.split(".")[1:3])))
        return sorted(runs)

    def wait_for_leader(self) -> Run:
        end = time.monotonic() + 900
        while (now := time.monotonic()) < end:
            for run in self.runs():
                if run.start < now - 3 and now - run.last < 0.5 and not run.stopped:
                    return run
            time.sleep(0.2)
        raise TimeoutError("nobody leads")

    def close(self) -> None:
        for candidate in self.candidates.values():
            candidate.kill()
            candidate.wait()


Step = Callable[[int], object]


def faults(cluster: Cluster, kind: str) -> dict[str, tuple[Step, Step]]:
    """Each fault and its repair. Both get the node that is struck."""
    def do(*commands: str) -> Step:
        return lambda node: [harness.cluster(command, node) for command in commands]

    def exclude(command: str) -> Step:
        return lambda node: (harness.cluster(command, node), harness.cluster("wait", cluster.others(node)))

    def heal(_: int) -> None:
        harness.cluster("heal")

    return {
        "others": {
            "another node dies, and returns": (exclude("kill"), do("start")),
            "another node is cut off, and returns": (exclude("partition"), heal),
            "another node restarts": (do("stop", "start"), do()),
            "another node crashes, and starts at once": (do("kill", "start"), do()),
            "another node drops packets for 1.2 s": (lambda node: cluster.drop([node], 100, 1.2), do()),
        },
        "loss": {
            "all nodes lose 2 % of packets for a minute": (lambda _: cluster.drop([*cluster.nodes], 2, 60), do()),
            "all nodes lose 5 % of packets for a minute": (lambda _: cluster.drop([*cluster.nodes], 5, 60), do()),
        },
    }[kind]


def play(cluster: Cluster, kind: str, count: int) -> None:
    kinds = list(faults(cluster, kind).items())
    starts: dict[str, list[list[float]]] = {}
    for index in range(count):
        name, (strike, repair) = kinds[index % len(kinds)]
        leader = cluster.wait_for_leader().node
        others = [node for node in cluster.nodes if node != leader]
        node = others[index % len(others)]
        began = time.monotonic()
        strike(node)
        time.sleep(3 + index % 4 * 3)
        repair(node)
        harness.cluster("wait", cluster.others(0), "yes")
        # The candidate of a node that has returned connects again.
        time.sleep(9)
        cluster.wait_for_leader()
        times = [round(run.start - began, 1) for run in cluster.runs() if run.start > began]
        starts.setdefault(name, []).append(times)
        print(f"{index + 1} of {count}: {name} (node {node}): new runs after {times} s", file=sys.stderr)
    print("| fault | times | stops | next run after: median, s | longest, s |\n|---|--:|--:|--:|--:|")
    for name, rounds in starts.items():
        firsts = [times[0] for times in rounds if times]
        figures = f"{statistics.median(firsts):.1f} | {max(firsts):.1f}" if firsts else "|"
        print(f"| {name} | {len(rounds)} | {sum(map(len, rounds))} | {figures} |")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kind", choices=["others", "loss"], help="what the faults strike")
    parser.add_argument("count", type=int, help="the number of faults")
    parser.add_argument("duration", help="the value of --lease-duration")
    parser.add_argument("quorum", type=Path, help="the path of the quorum command")
    parser.add_argument("--nodes", type=int, default=3)
    arguments = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))
    settings = {name: value for name, value in os.environ.items() if name.startswith("CLUSTER_")}
    with (tempfile.TemporaryDirectory(prefix="quorum-durations-") as folder,
          harness.private_cluster(Path(folder, "cluster"), arguments.nodes, **settings)):
        cluster = Cluster(Path(folder), arguments.nodes, arguments.quorum.resolve(strict=True), arguments.duration)
        try:
            for node in cluster.nodes:
                cluster.start(node)
            play(cluster, arguments.kind, arguments.count)
        finally:
            cluster.close()
            for log in sorted(cluster.folder.glob("log.*")):
                print(f"\nnode {log.suffix[1:]} said:\n{log.read_text()}", end="", file=sys.stderr)
        runs = cluster.runs()
    wrong = [(old, new) for old, new in zip(runs, runs[1:]) if new.start <= old.last or new.token <= old.token]
    print(f"\n{len(runs)} runs, {len(wrong)} of which overlap or have no higher token", *wrong, sep="\n")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
