#!/usr/bin/env python3
"""Puts two releases into one election, as each rolling upgrade does, and moves the lead from one to the other and back.

    sudo tests/compatibility/election.py [--former COMMIT] [--today COMMIT]

quorum exec --leader of the previous release runs on node 1 of a real cluster, and today's on node 2. Both commands
append to one file, so the order of its lines shows an overlap without any clock. A folder in place of a commit is a
checkout that has been built.

Both releases have their default settings. Each also starts while the other's leader is cut off.

Exit codes: 0 the releases share the election, 1 they do not, 2 it could not run, 3 the git history lacks a commit.
"""
import argparse
import itertools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / 'runner'))
from harness import FORMER, ROOT, check_out, cluster, fail, output, private_cluster  # noqa: E402

ELECTION = 'two-releases'
TIMEOUT = 120

# It ignores SIGTERM, so it writes for as long as its release allows.
COMMAND = 'trap "" TERM; while :; do echo "$QUORUM_FENCING_TOKEN $0" >>"$1"; sleep 0.05; done'


class Journal:
    """The file to which the leaders write."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        path.touch()

    def check(self) -> list[str]:
        """Fails if terms overlap or a fencing token does not grow. Returns the release that has written each line."""
        lines = [line.split() for line in self.path.read_text().split('\n')[:-1]]
        for earlier, later in itertools.pairwise(lines):
            if later != earlier and int(later[0]) <= int(earlier[0]):
                fail(1, f'two leaders, or a fencing token that has not grown: {later} was written after {earlier}')
        return [release for _, release in lines]

    def wait_until(self, condition: Callable[[], bool], what: str) -> None:
        deadline = time.monotonic() + TIMEOUT
        while not condition():
            self.check()
            if time.monotonic() > deadline:
                fail(1, f'{TIMEOUT} s have passed without {what}')
            time.sleep(0.2)

    def wait_for_work(self, release: str, lines: int = 20) -> None:
        before = self.check().count(release)
        self.wait_until(lambda: self.check().count(release) > before + lines, f'work of the release "{release}"')


class Candidate:
    """quorum exec of one release. It ends with the cluster."""

    def __init__(self, release: str, node: int, checkout: pathlib.Path, journal: Journal) -> None:
        self.release, self.node, self.journal = release, node, journal
        folder = shutil.copytree(output(checkout, 'Cli'), journal.path.with_name(release))
        self.quorum = [f'{ROOT}/tests/cluster', 'exec', str(node), 'nice', '-n', '-15', f'{folder}/quorum']
        self.start()

    def stop(self) -> None:
        self.process.terminate()
        self.journal.wait_until(lambda: self.process.poll() is not None, 'the end of exec')

    def start(self) -> None:
        self.process = subprocess.Popen(
            [*self.quorum, 'exec', '--restart', '--leader', ELECTION, '--stop-grace', '3s', '--',
             'sh', '-c', COMMAND, self.release, str(self.journal.path)], stdin=subprocess.DEVNULL)

    def ask_for_leader(self) -> int | None:
        answer = subprocess.run(
            [*self.quorum, 'leaders', ELECTION, '--json', '--timeout', '1m'], stdout=subprocess.PIPE, check=False)
        return json.loads(answer.stdout or '{}').get('node')


def hand_over(fault: str, leader: Candidate, follower: Candidate, journal: Journal) -> None:
    journal.wait_until(lambda: follower.ask_for_leader() == leader.node,
                       f'the release "{follower.release}" naming the leader')
    # For longer than a candidate waits before it leads, if it has overlooked the leader.
    journal.wait_for_work(leader.release, lines=200)
    if fault in ('cut', 'start during a cut'):
        if fault != 'cut':
            # Neither can then learn the other's duration.
            follower.stop()
            journal.wait_for_work(leader.release)
        cluster('partition', leader.node, f'{follower.node} 3')
        if fault != 'cut':
            follower.start()
        journal.wait_for_work(follower.release)
        cluster('heal')
        cluster('wait', '1 2 3', 'yes')
    else:
        leader.process.send_signal(signal.Signals[fault])
        journal.wait_for_work(follower.release)
        journal.wait_until(lambda: leader.process.poll() is not None, 'the end of exec')
        leader.start()
    print(f'{fault}: the lead has gone from {leader.release} to {follower.release}', flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--former', default=FORMER, metavar='COMMIT')
    parser.add_argument('--today', default=str(ROOT), metavar='COMMIT')
    arguments = parser.parse_args()
    if os.geteuid() != 0:
        fail(2, 'a cluster needs root')

    checkouts = check_out(arguments.former, ['Cli']), check_out(arguments.today, ['Cli'])
    with tempfile.TemporaryDirectory(prefix='quorum-election-') as folder, private_cluster(f'{folder}/cluster'):
        journal = Journal(pathlib.Path(folder, 'journal'))
        former = Candidate('former', 1, checkouts[0], journal)
        journal.wait_for_work(former.release)
        today = Candidate('today', 2, checkouts[1], journal)
        for fault in 'SIGTERM', 'SIGKILL', 'cut', 'start during a cut':
            hand_over(fault, former, today, journal)
            hand_over(fault, today, former, journal)
        journal.wait_for_work(former.release)


if __name__ == '__main__':
    main()
