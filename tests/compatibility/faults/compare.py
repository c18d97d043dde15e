#!/usr/bin/env python3
"""Runs the same programs with two releases through the same faults, and compares what happens to them.

    sudo tests/compatibility/faults/compare.py [--former COMMIT] [--today COMMIT] [FAULT..]

Both releases run at the same time on node 1 of one real cluster, with three nodes and corosync's own timing. The
programs are those of Program.cs, and quorum exec. A commit is built from the git history, into artifacts/releases. A
folder in its place is a checkout that has been built; today's release is this checkout unless you name another one.

A busy machine can make any one program lose its lease. So a fault is played up to three times, and a difference counts
if it shows each time. It is then a bug, or it is intended and belongs into CHANGELOG.md and into INTENDED below.

Exit codes: 0 no other differences, 1 differences, 2 it could not run, 3 the git history lacks a commit.
"""
import argparse
import collections
import fnmatch
import math
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / 'runner'))
from harness import FORMER, PROJECT, ROOT, build, check_out, cluster, fail, output, private_cluster

TRIES = 3
PATIENCE = 120

# Times that differ by less are the same. A lease is renewed about once a second, and each program has its own.
TOLERANCE = 1.5

# A program that has done something within this time is at work.
RECENT = 2

# The next process gets SIGTERM when the last one has ended, or after this time. Some are slow or hang on purpose.
TURN = 1

# Programs, fact, the previous release's value, today's. A time can be "longer" and "shorter".
INTENDED = []

# The command of exec. It says what the work of Program.cs says.
COMMAND = ('trap "echo $0 stopped; exit 0" TERM; echo $0 start; '
           'while :; do echo $0 write; sleep 0.1 & wait $!; done')
EXECS = {'exec-live': ['--restart'], 'exec-once': [], 'exec-strict': ['--restart', '--strict'],
         'exec-leader': ['--restart', '--leader', '{name}-exec', '--lease-duration', '4s']}


def compile_programs(former):
    folder = ROOT / 'artifacts/releases/programs'
    folder.mkdir(parents=True, exist_ok=True)
    text = PROJECT.format(sources=HERE, libraries=output(former, 'Hosting'))
    project = folder / 'Compared.csproj'
    if not project.exists() or project.read_text() != text:
        project.write_text(text)
    build(project, '-p:ImportDirectoryBuildProps=false', '-p:ImportDirectoryPackagesProps=false')
    return folder / 'bin/Release/net11.0'


class Release:
    """The commands that start the programs with one release."""

    def __init__(self, name, checkout, programs, folder):
        shutil.copytree(programs, folder)
        for library in output(checkout, 'Hosting').glob('Quorum.Managed*.dll'):
            shutil.copy(library, folder)
        self.commands = {'process': ['dotnet', folder / 'Compared.dll', name]}
        for host in ['slow-leader', 'slow-quorate']:
            self.commands[f'host-{host}'] = ['dotnet', folder / 'Compared.dll', name, host]
        shutil.copytree(output(checkout, 'Cli'), folder / 'command')
        self.commands['host-hung'] = ['dotnet', folder / 'Compared.dll', name, 'hung']
        for program, options in EXECS.items():
            self.commands[program] = [folder / 'command/quorum', 'exec',
                                      *(option.format(name=name) for option in options),
                                      '--', 'sh', '-c', COMMAND, program]


class Trial:
    """The programs of one release during one fault."""

    def __init__(self, release, niceness):
        self.commands, self.niceness = release.commands, niceness
        self.events = collections.defaultdict(list)
        self.lock = threading.Lock()
        self.processes, self.readers, self.stopped_at = {}, {}, {}

    def start(self, name):
        self.processes[name] = subprocess.Popen(
            [ROOT / 'tests/cluster', 'exec', '1', 'nice', '-n', str(self.niceness), 'setpriv', '--pdeathsig', 'KILL',
             *self.commands[name]], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.readers[name] = threading.Thread(target=self.read, args=(name,), daemon=True)
        self.readers[name].start()

    def read(self, name):
        for line in self.processes[name].stdout:
            self.add(*line.strip().split(' ', 1))
        self.add(name, f'exit {self.processes[name].wait()}')

    def add(self, program, event):
        with self.lock:
            self.events[program].append((time.monotonic(), event))

    def idle(self, since):
        """The programs that have not ended, and have done nothing since then."""
        with self.lock:
            last = {program: events[-3:] for program, events in self.events.items()}
        missing = [name for name in self.processes if name not in last and (name != 'process' or not last)]
        return missing + [
            program for program, events in last.items()
            if not any(event == 'over' or event.startswith('exit') for _, event in events)
            and not any(at > since and event in ('write', 'waits', 'finished') for at, event in events)
            and not (program == 'host-import' and events[-1][1] == 'finished')]

    def announce_fault(self):
        for process in self.processes.values():
            try:
                process.stdin.write('\n')
                process.stdin.flush()
            except BrokenPipeError:
                pass

    def stop(self, name):
        self.stopped_at[name] = time.monotonic()
        self.processes[name].terminate()
        self.readers[name].join(TURN)

    def time_of_stop(self, program):
        return self.stopped_at.get(program, self.stopped_at['process'])

    def end(self, patience):
        deadline = time.monotonic() + patience
        for reader in self.readers.values():
            reader.join(max(0, deadline - time.monotonic()))
        for process in self.processes.values():
            process.kill()
        for reader in self.readers.values():
            reader.join(PATIENCE)


def facts(events, fault, over, is_process):
    """What is compared of one program. The fault lasted from one of these times to the other."""
    found, runs = {}, 0
    for _, event in events:
        runs = 0 if event == 'call' else runs + (event == 'finished')
        if runs:
            found['most runs to the end in one call'] = max(runs, found.get('most runs to the end in one call', 0))
    if not any(event == 'start' for _, event in events) and not is_process:
        found['worked'] = 'no'
    for word, fact in ('result', 'returned or threw'), ('exit', 'exit code'), ('completed', 'completed at its stop'):
        if values := sorted({event.split()[1] for _, event in events if event.startswith(word)}):
            found[fact] = ', '.join(values)
    if alarms := [event for _, event in events if event.startswith('alarm')]:
        found['emergency stop'] = alarms[-1].removeprefix('alarm ')
    if any(event == 'write' for _, event in events):
        later = [(at, event) for at, event in events if at > fault]
        again = next((at for at, event in later if event == 'start'), None)
        last = max((at for at, event in later if event == 'write' and (again is None or at < again)), default=fault)
        found['started again'] = 'no' if again is None else 'yes'
        found['wrote for'] = math.inf if over and last > over - RECENT else round(last - fault, 1)
    return found


def wait_until_all_work(trials, given_up=()):
    """Returns the programs that still do nothing when the patience ends. It does not wait for those given up."""
    start = time.monotonic()
    while True:
        time.sleep(0.2)
        idle = [program for trial in trials for program in trial.idle(max(start, time.monotonic() - RECENT))]
        if set(idle) <= set(given_up) or time.monotonic() > start + PATIENCE:
            return idle


def start_in_pairs(trials):
    """Starts a process of each release, and the next pair when these work. Returns the programs that do not work.

    If all processes start at once on two processors, their thread pools stall for over 2 s. A monitor of either release
    then loses its yes before the fault, and a program that runs only once shows nothing of that fault.
    """
    idle = []
    for name in trials[0].commands:
        for trial in trials:
            trial.start(name)
        idle = wait_until_all_work(trials, given_up=idle)
    return idle


def stop_in_turn(trials):
    """If all processes stop at once on two processors, the work of either release can miss its grace of 0.3 s."""
    for name in trials[0].commands:
        for trial in trials:
            trial.stop(name)


def node_dies():
    cluster('kill', 3)
    cluster('wait', '1 2', 'yes')
    cluster('start', 3)


def corosync_hangs():
    cluster('pause', 1)
    time.sleep(2.5)
    cluster('continue', 1)


def cut():
    cluster('partition', '1', '2 3')
    cluster('wait', '1', 'no')
    time.sleep(10)
    cluster('heal')


# Each of them ends with SIGTERM. "busy" shows what the load of this machine does, and makes none itself. During the
# other faults the programs have priority over that load.
FAULTS = {'hang': corosync_hangs, 'death': node_dies, 'cut': cut, 'busy': lambda: time.sleep(15), 'sigterm': None}


def play(fault, releases):
    """Returns the facts by program, for each release."""
    trials = [Trial(release, 0 if fault == 'busy' else -15) for release in releases]
    patience = 0
    try:
        if idle := start_in_pairs(trials):
            print(f'  before the fault, these did not work: {" ".join(idle)}')
        start, over = time.monotonic(), None
        if FAULTS[fault]:
            for trial in trials:
                trial.announce_fault()
            FAULTS[fault]()
            cluster('wait', '1 2 3', 'yes')
            time.sleep(1)
            if idle := wait_until_all_work(trials):
                print(f'  after the fault, these did not work: {" ".join(idle)}')
            over = time.monotonic()
        stop_in_turn(trials)
        patience = PATIENCE
    finally:
        for trial in trials:
            trial.end(patience)
    return [{program: facts(events, start if over else trial.time_of_stop(program), over, program == 'process')
             for program, events in trial.events.items()} for trial in trials]


def differences(former, today, intended):
    """The values of both releases by program and fact, where they differ without intent."""
    found = {}
    for program in sorted(former.keys() | today.keys()):
        then, now = former.get(program, {}), today.get(program, {})
        if 'worked' in then and 'worked' in now:
            # Two programs that never start are alike, and show nothing.
            found[program, 'worked'] = 'no', 'no'
        for fact in sorted(then.keys() | now.keys()):
            values = kinds = then.get(fact, 'never'), now.get(fact, 'never')
            if all(isinstance(value, float) for value in values):
                kinds = ('same', 'same') if math.isclose(*values, abs_tol=TOLERANCE) else (
                    ('longer', 'shorter') if values[0] > values[1] else ('shorter', 'longer'))
            if kinds[0] != kinds[1] and not any(
                    fnmatch.fnmatch(program, programs) and tuple(rest) == (fact, *kinds)
                    for programs, *rest in intended):
                found[program, fact] = values
    return found


def compare(fault, releases, verbose):
    lasting = None
    for attempt in range(1, TRIES + 1):
        former, today = play(fault, releases)
        if verbose:
            for program in sorted(today):
                print(f'  {program}: ' + '; '.join(
                    f'{fact} {former.get(program, {}).get(fact, "never")} | {value}'
                    for fact, value in today[program].items()))
        found = differences(former, today, INTENDED)
        for (program, fact), (then, now) in found.items():
            print(f'  {fault}, try {attempt}: {program}, {fact}: {then} with the previous release, {now} today')
        lasting = found if lasting is None else {key: found[key] for key in found if key in lasting}
        if not lasting:
            break
    print(f'{fault}: {len(today)} programs, {len(lasting)} differences')
    for program, fact in lasting:
        print(f'  in each try: {program}, {fact}')
    return not lasting


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    sys.stdout.reconfigure(line_buffering=True)
    parser.add_argument('faults', nargs='*', metavar='FAULT', help=f'{", ".join(FAULTS)}; default: all')
    parser.add_argument('--former', default=FORMER, metavar='COMMIT')
    parser.add_argument('--today', default=str(ROOT), metavar='COMMIT')
    parser.add_argument('--verbose', action='store_true', help='print all facts, as FORMER | TODAY')
    arguments = parser.parse_args()
    if unknown := set(arguments.faults) - set(FAULTS):
        parser.error(f'{unknown.pop()} is no fault. Choose from: {", ".join(FAULTS)}')
    if os.geteuid() != 0:
        fail(2, 'a cluster needs root')

    projects = ['Hosting', 'Cli']
    checkouts = {'former': check_out(arguments.former, projects), 'today': check_out(arguments.today, projects)}
    programs = compile_programs(checkouts['former'])
    with tempfile.TemporaryDirectory(prefix='quorum-compare-') as folder:
        releases = [Release(name, checkout, programs, pathlib.Path(folder, name))
                    for name, checkout in checkouts.items()]
        with private_cluster(f'{folder}/cluster', CLUSTER_SHM_SIZE='2g'):
            results = [compare(fault, releases, arguments.verbose) for fault in arguments.faults or FAULTS]
    sys.exit(0 if all(results) else 1)


if __name__ == '__main__':
    main()
