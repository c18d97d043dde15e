#!/usr/bin/env python3
"""Makes assets/cut.svg: when monitors say yes while a node of a real cluster is cut off, with Live and with Leased.

Needs root, corosync, python3 and a build; starts a cluster of three nodes at corosync's default timing, and removes it.

    dotnet build tests/Quorum.Managed.TestPeer -c Release && sudo assets/cut-picture.py
"""
import os
import pathlib
import subprocess
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
PEER = ROOT / "tests/Quorum.Managed.TestPeer/bin/Release/net11.0/Quorum.Managed.TestPeer.dll"
BEFORE, AFTER = 2.0, 14.0  # What the picture shows, in seconds from the cut.
LEFT, SECOND, LANE, TOP = 190, 40, 30, 52
LIVE, LEASED, TEXT = "#57ab5a", "#539bf5", "#cdd9e5"


def cluster(*words):
    subprocess.run([ROOT / "tests/cluster", *words], check=True, stdout=subprocess.DEVNULL)


def asker(node, *words):
    """A monitor on a node, which notes each millisecond whether it says yes."""
    return subprocess.Popen([ROOT / "tests/cluster", "exec", str(node), "dotnet", PEER, "asker", *words],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def yes(process):
    """The times of each yes since the last question, in seconds of the monotonic clock."""
    process.stdin.write("report\n")
    process.stdin.flush()
    spans = []
    while (line := process.stdout.readline()) != ".\n":
        first, last, _ = line.split()
        spans.append((int(first) / 1e9, int(last) / 1e9))
    return spans


def measure():
    """For each monitor its name, its colour and its yeses, in seconds from the cut."""
    monitors = [("node 1, cut off", "Live", 1, []), ("", "Leased", 1, ["leased"]),
                ("nodes 2 and 3", "Live", 2, []), ("", "Leased", 2, ["leased"])]
    askers = [asker(node, *words) for _, _, node, words in monitors]
    try:
        for process in askers:
            while not yes(process):
                time.sleep(0.2)
        time.sleep(BEFORE + 1)
        for process in askers:
            yes(process)
        time.sleep(BEFORE)
        cluster("partition", "1", "2 3")
        cut = time.monotonic()
        time.sleep(AFTER)
        return [(name, kind, [(first - cut, last - cut) for first, last in yes(process)])
                for (name, kind, _, _), process in zip(monitors, askers)]
    finally:
        for process in askers:
            process.stdin.close()
            process.wait()


def picture(rows):
    def x(seconds):
        return LEFT + (max(-BEFORE, min(AFTER, seconds)) + BEFORE) * SECOND

    width, bottom = LEFT + (BEFORE + AFTER) * SECOND + 24, TOP + len(rows) * LANE + 8
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width:.0f} {bottom + 42}" '
           f'font-family="system-ui, sans-serif" font-size="14" fill="{TEXT}">',
           "<title>Who says yes when node 1 of three is cut off, at corosync's default timing</title>",
           '<rect width="100%" height="100%" rx="8" fill="#1c2128"/>',
           '<text x="16" y="30" font-weight="bold">A monitor says yes</text>']
    for second in range(0, int(AFTER) + 1, 2):
        out += [f'<line x1="{x(second):.0f}" x2="{x(second):.0f}" y1="{TOP - 8}" y2="{bottom}" stroke="#444c56"/>',
                f'<text x="{x(second):.0f}" y="{bottom + 18}" text-anchor="middle">{second} s</text>']
    out += [f'<line x1="{x(0):.0f}" x2="{x(0):.0f}" y1="{TOP - 8}" y2="{bottom}" stroke="#e5534b" stroke-width="2"/>',
            f'<text x="{x(0):.0f}" y="{TOP - 14}" text-anchor="middle" fill="#f47067">the cut</text>']
    for at, (name, kind, spans) in enumerate(rows):
        y = TOP + at * LANE + (6 if at > 1 else 0)
        out += [f'<text x="16" y="{y + 15}">{name}</text>', f'<text x="{LEFT - 60}" y="{y + 15}">{kind}</text>']
        for first, last in spans:
            if last > -BEFORE:
                out.append(f'<rect x="{x(first):.1f}" y="{y}" width="{x(last) - x(first):.1f}" height="20" rx="3" '
                           f'fill="{LIVE if kind == "Live" else LEASED}"/>')
    return "\n".join(out) + "\n</svg>\n"


with tempfile.TemporaryDirectory() as directory:
    os.environ.update(CLUSTER_DIR=directory + "/cluster", CLUSTER_TOKEN="default")
    try:
        cluster("up", "3")
        measured = measure()
    finally:
        cluster("down")
for name, kind, spans in measured:
    print(f"{name:16} {kind:7}", ", ".join(f"{first:.2f} to {last:.2f} s" for first, last in spans))
(ROOT / "assets/cut.svg").write_text(picture(measured))
