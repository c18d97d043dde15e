#!/usr/bin/env python3
"""Records what real corosync daemons show while their node lists change, for the comparison with the model. Needs root.

    record_lists.py <node-lists.txt >FILE

It takes the stories and their steps from a former recording, and writes what the nodes show after each step.

    story NAME NODES     a cluster whose files list these nodes, such as 123. The token timeout is 1 s, and 0.65 s more
                         for each node beyond two
    step COMMAND; ..     file NODES LIST: these nodes get a file with that list. bad NODES LIST: the same, with a
                         mistake that corosync refuses. reload NODE, start NODE, kill NODE, cut NODE, heal

Each other line is a node that runs. If two nodes that hear a third one do not hear each other, the rings keep changing,
and the values that depend on the ring are left out.
"""
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

CLUSTER = str(Path(__file__).resolve().parents[2] / "cluster")
MACHINES = "12345"
NODE = re.compile(r"    node \{\n +nodeid: (\d)\n.*?\}\n", re.DOTALL)

# knet has given up a link by then, or has brought it up, and the next ring is formed.
SETTLING_SECONDS = 14


def cluster(*arguments: str) -> str:
    return subprocess.run([CLUSTER, *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def file_of(node: str) -> Path:
    return Path(os.environ["CLUSTER_DIR"], f"node{node}", "etc", "corosync.conf")


def take(command: list[str], whole: str, running: set[str]) -> None:
    match command:
        case ["file" | "bad" as kind, nodes, listed]:
            text = NODE.sub(lambda entry: entry[0] if entry[1] in listed else "", whole)
            for node in nodes:
                file_of(node).write_text(re.sub(r"(addr: [\d.]+)\.2\n", r"\1.22\n", text) if kind == "bad" else text)
        case ["reload", node]:
            subprocess.run([CLUSTER, "exec", node, "corosync-cfgtool", "-R"], check=False, capture_output=True)
        case ["start" | "kill" as verb, node]:
            cluster(verb, node)
            (running.add if verb == "start" else running.remove)(node)
        case ["cut", node]:
            cluster("partition", node)
        case _:
            cluster(*command)


def read(node: str) -> dict[str, str]:
    script = "corosync-cmapctl; corosync-cmapctl -m stats stats.knet.; corosync-quorumtool -s -i; :"
    text = cluster("exec", node, "sh", "-c", script)

    def find(pattern: str) -> str:
        return "".join(re.findall(pattern, text, re.MULTILINE)) or "-"

    return {
        "hears": find(r"^stats\.knet\.node(\d)\.link0\.connected .* 1$").replace(node, "") or "-",
        "listed": find(r"^nodelist\.node\.\d\.nodeid .* (\d)$"),
        "position": find(r"^nodelist\.local_node_pos .* (\d)$"),
        "status": find(r"^config\.reload_status .* (\d)$"),
        "token": find(r"^runtime\.config\.totem\.token .* (\d+)$"),
        "barrier": find(r"^runtime\.votequorum\.ev_barrier .* (\d)$"),
        "members": find(r"^ +(\d) +1 "),
        "expected": find(r"^Expected votes: +(\d)"),
        "quorate": find(r"^Quorate: +(\w+)").lower(),
    }


def show(running: set[str]) -> None:
    shown = {node: read(node) for node in sorted(running)}
    sides = {node: {node, *values["hears"]} - {"-"} for node, values in shown.items()}
    keeps_changing = any(sides.get(other) != side for side in sides.values() for other in side)
    for node, values in shown.items():
        names = list(values)[:-3 if keeps_changing else None]
        print(f"node {node}:", ", ".join(f"{name} {values[name]}" for name in names), flush=True)


def record(story: str, steps: list[str]) -> None:
    print(story)
    running = set(MACHINES)
    try:
        cluster("up", MACHINES[-1])
        whole, first = file_of("1").read_text(), story.split()[-1]
        beginning = [f"kill {node}" for node in MACHINES] + [f"file {MACHINES} {first}"]
        for command in beginning + [f"start {node}" for node in first]:
            take(command.split(), whole, running)
        cluster("wait", " ".join(first), "yes")
        for step in steps:
            print(step)
            for command in step.removeprefix("step ").split("; "):
                take(command.split(), whole, running)
            time.sleep(SETTLING_SECONDS)
            show(running)
    finally:
        cluster("down")


def main() -> None:
    with tempfile.TemporaryDirectory() as directory:
        os.environ.update(CLUSTER_DIR=f"{directory}/cluster", CLUSTER_TOKEN="default", CLUSTER_TOTEM="token: 1000")
        for text in re.split(r"^(?=story )", sys.stdin.read(), flags=re.MULTILINE)[1:]:
            story, *lines = text.splitlines()
            record(story, [line for line in lines if line.startswith("step ")])


if __name__ == "__main__":
    main()
