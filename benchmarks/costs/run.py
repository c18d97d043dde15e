#!/usr/bin/env python3
"""Says whether ordinary programs cost more with today's libraries than with those of the previous release.

    sudo benchmarks/costs/run.py [--former COMMIT] [--today COMMIT] [PROGRAM..]

The programs of Program.cs run on a private cluster of three nodes, with corosync's own timing. Both releases run at
the same time, so that other load disturbs both. Each has a node to itself, whose corosync counts its connections.
A figure that is beyond its limit is measured again in the other order, and counts only if that happens each time.

A commit is built from the git history. Today's release is this checkout unless you name a commit.

Exit codes: 0 nothing costs more, 1 something does, 2 it could not run, 3 the git history lacks a commit.
"""
import argparse
import contextlib
import json
import os
import resource
import select
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.append(str(ROOT / 'tests/runner'))
import harness  # type: ignore  # noqa: E402

TRIES = 4
TIMEOUT = 120
SETTLE_SECONDS = 6
IDLE_SECONDS = 15
REQUESTS = 2000
STEPS = 200_000
LIBRARIES = ['Hosting', 'AspNetCore']

PROGRAMS = {
    'monitor': 'an idle worker with a monitor',
    'leader': 'an idle leader',
    'candidate': 'a candidate that waits in an election',
    'standby': 'a candidate that waits for Pacemaker',
    'steps': f'{STEPS:,} short calls of RunWhileQuorateAsync',
    'web': f'a web service that loses quorum with {REQUESTS:,} open requests',
}

# Today's figure may be the former one times the factor, plus the margin. Counts are steadier than times.
LIMITS = {
    'start: ms': (1.5, 200),
    'start: processor ms': (1.3, 50),
    'start: connections': (1, 0),
    'processor ms': (1.3, 10),
    'allocated KB': (1.2, 20),
    'new connections': (1, 0),
    'requests to corosync': (1.2, 5),
    'open connections': (1, 0),
    'threads': (1, 2),
    'memory MB': (1.2, 2),
    'cancel: ms': (4, 20),
    'stop: ms': (2, 100),
}

# What a release costs more on purpose, and CHANGELOG.md says so: by the previous release, the program and the figure.
INTENDED: dict[tuple[str, str, str], float] = {}

Figures = dict[str, float]


def on_node(node: int, *command: object) -> list[str]:
    return [str(word) for word in (ROOT / 'tests/cluster', 'exec', node, *command)]


def read_statistics(node: int) -> Figures:
    """corosync's counters of its clients. The reading itself makes one connection."""
    text = subprocess.check_output(on_node(node, 'corosync-cmapctl', '-m', 'stats', 'stats.ipcs.'), text=True)
    lines = [line.removeprefix('stats.ipcs.').split() for line in text.splitlines()]
    return {words[0]: int(words[-1]) for words in lines if words[-1].isdigit()}


class Program:
    """A process of Program.cs. It is killed when the stack is closed."""

    def __init__(self, stack: contextlib.ExitStack, release: Path, node: int, *arguments: object) -> None:
        self.name = f'{arguments[0]} ({release.name})'
        self.release = release
        self.node = node
        statistics = read_statistics(node)
        self.other_connections = statistics['global.active'] + statistics['global.closed']
        self.started = time.monotonic()
        self.process = stack.enter_context(subprocess.Popen(
            on_node(node, 'nice', '-n', -15, 'setpriv', '--pdeathsig', 'KILL', 'dotnet', release / 'Costs.dll',
                    *arguments), cwd=release, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        stack.callback(self.process.kill)

    def ask(self, command: str) -> Figures:
        assert self.process.stdin and self.process.stdout
        print(command, file=self.process.stdin, flush=True)
        is_readable = select.select([self.process.stdout], [], [], TIMEOUT)[0]
        if not is_readable or not (answer := self.process.stdout.readline()):
            raise ChildProcessError(f'the program {self.name} has not answered "{command}"')
        return json.loads(answer)

    def wait_for_start(self) -> float:
        """Returns the milliseconds until the program worked, or knew its leader."""
        self.ask('start')
        return (time.monotonic() - self.started) * 1000

    def read(self) -> tuple[Figures, Figures]:
        """What the process has used since its start, and what it holds now."""
        own = self.ask('figures')
        statistics = read_statistics(self.node)
        self.other_connections += 1
        # corosync forgets the requests of a connection when it is closed.
        requests = [count for key, count in statistics.items()
                    if f'.{self.process.pid}.' in key and key.endswith('.requests')]
        status = dict(line.split(':', 1) for line in Path(f'/proc/{self.process.pid}/status').read_text().splitlines())
        used = {'processor ms': own['processor'], 'allocated KB': own['allocated'] / 1000,
                'new connections': statistics['global.active'] + statistics['global.closed'] - self.other_connections,
                'requests to corosync': sum(requests)}
        held = {'open connections': len(requests), 'threads': int(status['Threads']),
                'memory MB': int(status['RssAnon'].split()[0]) / 1000}
        return used, held

    def stop(self) -> float:
        """Returns the milliseconds from SIGTERM to the end."""
        start = time.monotonic()
        self.process.terminate()
        self.process.communicate(timeout=TIMEOUT)
        if self.process.returncode != 0:
            raise ChildProcessError(f'the program {self.name} has ended with {self.process.returncode}')
        return (time.monotonic() - start) * 1000


def start_programs(stack: contextlib.ExitStack, kind: str, releases: list[Path]) -> list[Program]:
    """Starts the program with each release, on nodes 1 and 2. Candidates get their leaders on node 3 first."""
    names = {release: f'{release.name}-{time.monotonic_ns()}' for release in releases}
    source = ['pacemaker'] if kind == 'standby' else []
    if kind == 'standby':
        Program(stack, releases[0], 3, 'pacemaker').ask('start')
        for name in names.values():
            harness.cluster('exec', 3, 'corosync-cmapctl', '-s', f'quorum_managed.leader.{name}', 'str',
                            'version=1 token=1 since=1')
    if kind in ('candidate', 'standby'):
        for leader in [Program(stack, release, 3, 'leader', name, *source) for release, name in names.items()]:
            leader.ask('start')
        kind = 'candidate'
    return [Program(stack, release, node, kind, release / 'socket' if kind == 'web' else names[release], *source)
            for node, release in enumerate(releases, 1)]


def open_requests(stack: contextlib.ExitStack, program: Program) -> None:
    for _ in range(REQUESTS):
        client = stack.enter_context(socket.socket(socket.AF_UNIX))
        client.connect(str(program.release / 'socket'))
        client.sendall(b'GET /short HTTP/1.1\r\nHost: a\r\n\r\n' * 5 + b'GET /long HTTP/1.1\r\nHost: a\r\n\r\n')
    program.ask(f'open {REQUESTS}')


def measure(kind: str, releases: list[Path]) -> list[Figures]:
    """Returns the figures of each release."""
    harness.cluster('heal')
    harness.cluster('wait', '1 2 3', 'yes')
    with ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        programs = start_programs(stack, kind, releases)
        figures = [{'start: ms': start} for start in pool.map(Program.wait_for_start, programs)]
        time.sleep(SETTLE_SECONDS)
        before = [program.read()[0] for program in programs]
        if kind == 'steps':
            list(pool.map(lambda program: program.ask(f'steps {STEPS}'), programs))
        elif kind == 'web':
            list(pool.map(lambda program: open_requests(stack, program), programs))
            harness.cluster('partition', 1, 2, 3)
            for program, found in zip(programs, figures):
                found['cancel: ms'] = program.ask('cancelled')['cancel']
            time.sleep(SETTLE_SECONDS)
        else:
            time.sleep(IDLE_SECONDS)
        for program, found, start in zip(programs, figures, before):
            used, held = program.read()
            found |= {'start: processor ms': start['processor ms'], 'start: connections': start['new connections']}
            found |= {name: used[name] - start[name] for name in used} | held
        for program, found in zip(programs, figures):
            found['stop: ms'] = program.stop()
    return figures


def find_higher_costs(kind: str, releases: list[Path], former_commit: str) -> list[str]:
    """Prints the figures of a program, and returns those that were beyond their limit in each try."""
    print(f'\n{kind}: {PROGRAMS[kind]}\n{"former":>34}{"today":>10}{"limit":>10}')
    suspects = list(LIMITS)
    for attempt in range(TRIES):
        if attempt:
            print('  again:')
        if attempt % 2 == 0:
            former, today = measure(kind, releases)
        else:
            today, former = measure(kind, releases[::-1])
        measured, suspects = [name for name in suspects if name in today], []
        for name in measured:
            factor, margin = LIMITS[name]
            limit = former[name] * factor + margin + INTENDED.get((former_commit, kind, name), 0)
            is_beyond = today[name] > limit
            print(f'  {name:22}{former[name]:10,.0f}{today[name]:10,.0f}{limit:10,.0f}{"  !" if is_beyond else ""}')
            if is_beyond:
                suspects.append(name)
        if not suspects:
            break
    return [f'{kind}, {name}: {former[name]:,.0f} before, {today[name]:,.0f} today' for name in suspects]


def build_releases(folder: Path, former: str, today: str) -> list[Path]:
    """Returns a folder for each release, with its libraries and the programs."""
    releases = {folder / 'former': former, folder / 'today': today}
    for release, commit in releases.items():
        if commit == str(ROOT):
            for project in LIBRARIES:
                harness.build(ROOT / f'src/Quorum.Managed.{project}')
        checkout = harness.check_out(commit, LIBRARIES)
        release.mkdir()
        for project in LIBRARIES:
            for library in harness.output(checkout, project).glob('Quorum.Managed*.dll'):
                shutil.copy(library, release)
    project_file = folder / 'programs/Costs.csproj'
    project_file.parent.mkdir()
    project_file.write_text(harness.PROJECT.format(sources=HERE, libraries=folder / 'former'))
    harness.build(project_file, '-o', folder / 'built')
    for release in releases:
        shutil.copytree(folder / 'built', release, dirs_exist_ok=True)
    return list(releases)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('programs', nargs='*', metavar='PROGRAM', help=f'{", ".join(PROGRAMS)}; default: all')
    parser.add_argument('--former', default=harness.FORMER, metavar='COMMIT', help='default: %(default)s')
    parser.add_argument('--today', default=str(ROOT), metavar='COMMIT')
    arguments = parser.parse_args()
    if unknown := set(arguments.programs) - set(PROGRAMS):
        parser.error(f'{unknown.pop()} is no program. Choose from: {", ".join(PROGRAMS)}')
    if os.geteuid() != 0:
        harness.fail(2, 'a cluster needs root')

    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    print(f'former: {arguments.former}\ntoday: {arguments.today}')
    with tempfile.TemporaryDirectory(prefix='quorum-costs-') as folder:
        releases = build_releases(Path(folder), arguments.former, arguments.today)
        # .NET would compile hot code again during the measurement, which costs more than an idle program does.
        os.environ.update(DOTNET_TieredCompilation='0', DOTNET_EnableDiagnostics='0')
        with harness.private_cluster(Path(folder, 'cluster')):
            higher = [cost for kind in arguments.programs or PROGRAMS
                      for cost in find_higher_costs(kind, releases, arguments.former)]
    if higher:
        print(f'\nThese cost more than with the previous release, in each of {TRIES} tries:', *higher, sep='\n  ')
        return 1
    print('\nAll costs are within their limits.')
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except (OSError, subprocess.SubprocessError) as error:
        harness.fail(2, str(error))
