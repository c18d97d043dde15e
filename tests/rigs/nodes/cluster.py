"""The nodes of the script "machines", and what an administrator does on them."""
import os
import shutil
import subprocess
import tempfile
import threading
import time
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[3]
_work = tempfile.TemporaryDirectory(prefix="quorum-nodes-", dir="/var/tmp")
WORK = Path(_work.name)
BUILT = WORK / "built"

# Seconds that no wait reaches in practice.
BOUND = 240
interrupted = threading.Event()

FENCE_NOBODY = """#!/bin/sh
case $(sed -n 's/^action=//p') in
metadata) echo '<resource-agent name="fence_nobody"><parameters/><actions/></resource-agent>' ;;
monitor) ;;
*) exit 1 ;;
esac
"""


class CommandFailed(Exception):
    pass


def run(*command, stdin="", timeout=BOUND, **variables):
    result = subprocess.run(command, input=stdin, capture_output=True, text=True, errors="replace", timeout=timeout,
                            cwd=REPOSITORY, env=os.environ | variables)
    if result.returncode != 0:
        raise CommandFailed(f"{' '.join(map(str, command))}: {result.returncode}\n{result.stdout}{result.stderr}")
    return result.stdout.strip()


def until(condition, what):
    end = time.monotonic() + BOUND
    while not (result := condition()):
        assert time.monotonic() < end, f"waited in vain until {what}"
        assert not interrupted.wait(0.5), "interrupted"
    return result


class Node:
    def __init__(self, cluster, number):
        self.cluster, self.number = cluster, number

    def __repr__(self):
        return f"node{self.number}"

    def machine(self, verb, *words, **options):
        return self.cluster.machines(verb, str(self.number), *words, **options)

    def run(self, script, stdin=""):
        assert not interrupted.is_set(), "interrupted"
        return self.machine("on", "bash", "-ec", script, stdin=stdin)

    def succeeds(self, script):
        try:
            self.run(script)
            return True
        except CommandFailed:
            return False

    def until(self, script):
        until(lambda: self.succeeds(script), f"this succeeds on {self}: {script}")

    def write(self, path, text, mode=644):
        self.run(f"cat >{path}; chmod {mode} {path}", text)

    def edit(self, unit, lines):
        """Replaces the unit's drop-in with "systemctl edit", which needs a terminal."""
        self.write("/run/lines", lines)
        self.write("/root/editor", '#!/bin/bash\ncp /run/lines "${@: -1}"\n', 755)
        self.run(f"EDITOR=/root/editor script -qec 'systemctl edit {unit}' /dev/null")

    def show(self, unit, name):
        return self.run(f"systemctl show --value -p {name} {unit}")

    def state(self, unit):
        """The unit's state when systemd has nothing more to do for it."""
        until(lambda: not self.show(unit, "Job"), f"{unit} has no job on {self}")
        return self.show(unit, "ActiveState")

    def journal(self, unit):
        return self.run(f"journalctl --sync; journalctl -o cat -u {unit}")

    def reboot(self, command="systemctl reboot"):
        boot = self.run("cat /proc/sys/kernel/random/boot_id")
        # The reboot can end the command that asks for it.
        self.succeeds(command)
        self.until(f"grep -v {boot} /proc/sys/kernel/random/boot_id; systemctl is-active multi-user.target")

    def upgrade(self, package):
        self.run(f"dpkg -i /srv/{package}_*.deb")


class Cluster:
    def __init__(self, name):
        self.name, self.nodes, self.notes, self.has_pacemaker = name, [], [], False
        self.shared = Path(self.machines("shared"))

    def machines(self, *words, **options):
        return run("tests/rigs/nodes/machines", *words, MACHINES=self.name, **options)

    def boot(self, count=3, packages=("quorum-managed",)):
        self.machines("up", str(count))
        self.nodes = [Node(self, number + 1) for number in range(count)]
        shutil.copytree(BUILT, self.shared / "built", copy_function=os.link)
        for package in packages:
            self.everywhere(f"dpkg -i /shared/built/new/{package}_*.deb")
        return self.nodes

    def everywhere(self, script):
        for node in self.nodes:
            node.run(script)

    def other_than(self, node):
        return [other for other in self.nodes if other is not node]

    def delay_starts_of_corosync(self):
        """For a case that has a monitor's short lease, and counts stops. A corosync that is back before all others
        have noticed its absence can hold up messages for longer than that lease: see docs/systemd.md."""
        for node in self.nodes:
            node.edit("corosync", "[Service]\nExecStartPre=sleep 3\n")

    def start_pacemaker(self):
        """These nodes have no power switch. A failed stop, which would have a node fenced, fails until_whole."""
        self.everywhere("systemctl enable --now pacemaker")
        self.has_pacemaker = True
        # A node that is still starting would miss the setting, and may then become the one that starts resources.
        self.until_online()
        self.nodes[0].run("crm_attribute --name stonith-enabled --update false")
        self.until_whole()

    def enable_fencing(self):
        """A leader resource needs it. The device can fence nobody, and an attempt fails until_whole."""
        for node in self.nodes:
            node.write("/usr/sbin/fence_nobody", FENCE_NOBODY, 755)
        self.nodes[0].run("""stonith='<primitive id="nobody" class="stonith" type="fence_nobody"/>'
            cibadmin --create --scope resources --xml-text "$stonith"
            crm_attribute --name stonith-enabled --update true""")
        self.until_whole()

    def until_online(self):
        for node in self.nodes:
            node.until(f"corosync-quorumtool | grep '^Nodes: *{len(self.nodes)}$'")
            if self.has_pacemaker:
                node.until(f"crm_mon -1 | grep -F 'Online: [ {' '.join(map(str, self.nodes))} ]'")

    def until_whole(self):
        self.until_online()
        if self.has_pacemaker:
            status = self.nodes[0].run("crm_resource --wait; crm_mon -1")
            assert "Failed" not in status, status

    def save_logs(self, folder):
        folder.mkdir(parents=True)
        for file in self.shared.glob("*.log"):
            shutil.copy(file, folder)
        for node in self.nodes:
            try:
                journal = node.machine("on", "journalctl", "-o", "short-unix")
            except CommandFailed as error:
                journal = str(error)
            (folder / f"{node}.journal").write_text(journal)
