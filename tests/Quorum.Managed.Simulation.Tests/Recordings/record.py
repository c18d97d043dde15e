#!/usr/bin/env python3
"""Records what real corosync daemons show through faults, for the comparison with the model. Needs root.

    record.py NODES TOKEN TRANSPORT >FILE      TOKEN is in milliseconds, or "default"; TRANSPORT is knet or udpu

Each fault begins with a line "fault COMMAND", with the command of tests/cluster. The lines after it are changes:
milliseconds since the fault, node, orf_token_rx, gather_entered, commit_entered, operational_entered, and the members.
"""
import ctypes
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

CLUSTER = str(Path(__file__).resolve().parents[2] / "cluster")
COUNTERS = ["orf_token_rx", "gather_entered", "commit_entered", "operational_entered"]
STATISTICS = 1
OK = 1


def watch(node: int, nodes: int, until: float) -> None:
    """Runs inside a node, and prints each change until that time, or until the daemon ends."""
    cmap = ctypes.CDLL("libcmap.so.4")
    statistics, configuration = ctypes.c_uint64(), ctypes.c_uint64()
    cmap.cmap_initialize_map(ctypes.byref(statistics), STATISTICS)
    cmap.cmap_initialize(ctypes.byref(configuration))

    def counter(name: str) -> int:
        value = ctypes.c_uint64()
        if cmap.cmap_get_uint64(statistics, f"stats.srp.{name}".encode(), ctypes.byref(value)) != OK:
            sys.exit()
        return value.value

    def is_member(other: int) -> bool:
        status = ctypes.c_char_p()
        cmap.cmap_get_string(configuration, f"runtime.members.{other}.status".encode(), ctypes.byref(status))
        return status.value == b"joined"

    last: list[int] = []
    while time.monotonic() < until:
        now = [counter(name) for name in COUNTERS]
        if now != last:
            members = "".join(str(other) for other in range(1, nodes + 1) if is_member(other))
            # In one write, because all watchers share the file.
            os.write(1, f"{time.monotonic()} {node} {' '.join(map(str, now))} {members}\n".encode())
        last = now
        time.sleep(0.02)


def cluster(*arguments: str) -> None:
    subprocess.run([CLUSTER, *arguments], check=True, stdout=sys.stderr)


def record(nodes: int, token: float, fault: list[str], repair: list[str]) -> None:
    everybody = [str(node) for node in range(1, nodes + 1)]
    until = time.monotonic() + 3 + 4 * token
    with tempfile.TemporaryFile("a+") as log:
        watchers = [
            subprocess.Popen(
                [CLUSTER, "exec", node, sys.executable, __file__, "watch", node, str(nodes), str(until)], stdout=log)
            for node in everybody]
        time.sleep(2 + token)
        cluster(*fault)
        began = time.monotonic()
        time.sleep(max(0, until - began))
        cluster(*repair)
        for watcher in watchers:
            watcher.wait()
        log.seek(0)
        print("fault", " | ".join(fault))
        for at, rest in (line.split(" ", 1) for line in log):
            if float(at) < until:
                print(round((float(at) - began) * 1000), rest, end="", flush=True)
    cluster("wait", " ".join(everybody), "yes")


def main(nodes: int, token: str, transport: str) -> None:
    last, rest = str(nodes), " ".join(map(str, range(1, nodes)))
    seconds = 3 + 0.65 * (nodes - 2) if token == "default" else int(token) / 1000
    # On a busy machine the watchers would otherwise see each change late.
    os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))
    with tempfile.TemporaryDirectory() as directory:
        os.environ.update(CLUSTER_DIR=f"{directory}/cluster", CLUSTER_TOKEN=token, CLUSTER_TRANSPORT=transport)
        try:
            cluster("up", str(nodes))
            print("nodes", nodes, "token", round(seconds * 1000))
            for fault, repair in [
                (["kill", last], ["start", last]),
                (["kill", "1"], ["start", "1"]),
                (["stop", last], ["start", last]),
                (["pause", last], ["continue", last]),
                (["partition", last], ["heal"]),
                (["partition", "1"], ["heal"]),
                (["drop", last, rest], ["heal"]),
                (["drop", rest, last], ["heal"]),
                (["drop", "1", "2"], ["heal"]),
            ]:
                # knet gives up a link that fails in one direction, so that the fault soon is a cut.
                if fault[0] != "drop" or transport == "udpu":
                    record(nodes, seconds, fault, repair)
        finally:
            cluster("down")


if __name__ == "__main__":
    if sys.argv[1] == "watch":
        watch(int(sys.argv[2]), int(sys.argv[3]), float(sys.argv[4]))
    else:
        main(int(sys.argv[1]), sys.argv[2], sys.argv[3])
