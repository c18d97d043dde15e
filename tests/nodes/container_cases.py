"""What docs/containers.md promises, with its files as they are written. The name of each case begins with container."""
import itertools
import re
import shutil

import manual
from cluster import REPOSITORY, until
from images import DEBIAN, PAGE, start_engine
from maintenance_cases import STEPS, create_leader_resource, hand_over_in_each_step
from program import Program, script

ENGINES = ("docker", "podman")
KINDS = ("exec", "dotnet")
FILES = {"docker": "compose.yaml", "podman": "billing.container"}
# The containers have no other mount than /dev/shm, so the nodes mount their shared folder below it.
SHARED = "/dev/shm/shared"


def for_each(*choices):
    def mark(case):
        case.variants = list(itertools.product(*choices))
        return case
    return mark


class Container(Program):
    # The default is longer than the engines wait by themselves.
    def __init__(self, cluster, engine, stop_time=11):
        self.engine = engine
        self.files = shutil.copytree(REPOSITORY / "samples/Container", cluster.shared / "files")
        super().__init__(cluster, "billing", stop_time)

    def install(self, name, stop_time, ready):
        self.log.chmod(0o666)
        self.set_stop_time(stop_time)
        (self.files / "service.sh").write_text(script(f"{SHARED}/{name}.log", f"$(<{SHARED}/stop-time)"))
        for node in self.nodes:
            node.run(f"echo /shared {SHARED} none bind,X-mount.mkdir >>/etc/fstab; mount -a")
            start_engine(node, self.engine)

    def set_stop_time(self, seconds):
        (self.cluster.shared / "stop-time").write_text(str(seconds))

    def make_image(self, kind, variant="elected"):
        if kind == "dotnet":
            self.cluster.everywhere(f"{self.engine} load -i /shared/built/{variant}.tar")
            self.cluster.everywhere(manual.block("docs/errors.md", "uidgid.uid.1654"))
            return self
        dockerfile = self.files / "Dockerfile"
        if variant == "pacemaker":
            option = manual.span(PAGE, "--leader-source")
            dockerfile.write_text(re.sub(r"--lease-duration=\w+", option, dockerfile.read_text()))
        commands = manual.block("samples/Container/README.md", "docker build").replace("docker", self.engine)
        self.cluster.everywhere("cd /shared/files\n" + commands)
        return self

    def make_image_without_exec(self):
        (self.files / "Dockerfile").write_text(
            f'FROM {DEBIAN}\nCOPY service.sh /\nSTOPSIGNAL SIGWINCH\nENTRYPOINT ["/service.sh"]\n')
        return self.make_image("exec")

    def start(self):
        self.cluster.everywhere("cd /shared/files\n" + manual.block(PAGE, f"cp {FILES[self.engine]}"))

    def enable(self):
        self.start()
        until(self.events, "a container runs its program")
        return self

    def expect_running(self, node, step):
        runs = f"systemctl is-active billing; {self.engine} ps -qf name=billing | grep ."
        until(lambda: node.succeeds(runs), f"the container is back after {step}")


def hand_over_when_docker_restarts(container):
    for step in ("systemctl restart docker", "systemctl stop docker; systemctl start docker"):
        with container.handover(step) as node:
            node.run(step)


def cut_off_a_leader_that_never_stops(container):
    container.set_stop_time("infinity")
    with container.handover("partition", finishes=False) as node:
        node.machine("cut")
        until(lambda: container.leader() is not node, "another node leads")
        node.machine("heal")


@for_each(ENGINES, KINDS)
def test_container_of_an_elected_leader_finishes_in_each_step(cluster, engine, kind):
    cluster.boot()
    container = Container(cluster, engine).make_image(kind).enable()
    hand_over_in_each_step(container)
    if engine == "docker":
        hand_over_when_docker_restarts(container)
    container.set_stop_time(75)
    with container.handover("reboot with a stop of 75 s") as node:
        STEPS["reboot"](node)
    for node in cluster.nodes:
        assert "Failed with result" not in node.journal("billing"), node.journal("billing")
    cut_off_a_leader_that_never_stops(container)


@for_each(ENGINES, KINDS)
def test_container_of_pacemakers_leader_finishes_in_each_step(cluster, engine, kind):
    cluster.boot()
    create_leader_resource(cluster)
    container = Container(cluster, engine).make_image(kind, "pacemaker").enable()
    for name, step in STEPS.items():
        with container.handover(name) as node:
            step(node)
    if engine == "docker":
        hand_over_when_docker_restarts(container)
    container.set_stop_time(3)
    for step in ("pcs resource move billing", "pcs cluster stop; pcs cluster start", "dpkg -i /srv/pacemaker_*.deb"):
        with container.handover(step) as node:
            node.run(step)
    # The program must be dead before the resource's stop fails, which would have the node fenced.
    container.set_stop_time("infinity")
    with container.handover("standby", finishes=False) as node:
        node.run("pcs node standby --wait; pcs node unstandby")


@for_each(ENGINES)
def test_container_of_an_unchanged_image_runs_below_the_exec_of_the_node(cluster, engine):
    cluster.boot()
    container = Container(cluster, engine).make_image_without_exec()
    with (container.files / FILES[engine]).open("a") as file:
        if engine == "docker":
            file.write(f"{manual.block(PAGE, 'entrypoint:')}    {manual.span(PAGE, 'stop_signal')}\n")
        else:
            file.write(f"{manual.block(PAGE, 'Entrypoint=')}{manual.span(PAGE, 'StopSignal')}\n")
    container.enable()
    with container.undisturbed():
        cluster.everywhere("dpkg -i /shared/built/new/quorum-managed_*.deb")
    for name in ("upgrade of corosync", "reboot"):
        with container.handover(name) as node:
            STEPS[name](node)
    cut_off_a_leader_that_never_stops(container)
    with container.handover("crash of corosync", finishes=False) as node:
        node.run("systemctl kill --signal KILL corosync")
        until(lambda: container.leader() is not node, "another node leads")
        node.run("systemctl start corosync")
    with container.handover("upgrade of corosync", finishes=False) as node:
        node.upgrade("corosync")
    assert re.search("SIGKILL.* 80 s", node.journal("billing")), node.journal("billing")


@for_each(ENGINES)
def test_container_comes_back_unless_it_is_meant_to_stay_stopped(cluster, engine):
    cluster.boot()
    container = Container(cluster, engine, stop_time=3).make_image("exec").enable()
    with container.undisturbed():
        cluster.start_pacemaker()
        container.leader().run("pcs node standby --wait; pcs node unstandby; systemctl restart pacemaker")
    steps = ["pcs cluster stop; pcs cluster start", f"{engine} stop billing", f"{engine} restart billing || :"]
    if engine == "docker":
        steps.append("systemctl kill --signal KILL docker")
        with container.undisturbed():
            container.leader().run("systemctl kill --signal KILL billing")
            container.expect_running(container.leader(), "the death of Docker's client")
    for step in steps:
        with container.handover(step) as node:
            node.run(step)
        assert "timed out" not in node.journal("billing"), (step, node.journal("billing"))

    node = container.leader()
    node.run(node.run("systemctl cat billing | sed -n 's/.*To keep it stopped: //p'"))
    assert container.history(node)[-1] == "finished"
    node.reboot()
    assert node.state("billing") == "inactive" and not node.run(f"{engine} ps -q")


@for_each(ENGINES)
def test_container_that_waits_stops_cleanly_with_the_signals_of_postgresql_and_nginx(cluster, engine):
    [node] = cluster.boot(1)
    node.run("systemctl stop corosync")
    container = Container(cluster, engine)
    for signal in ("SIGINT", "SIGQUIT"):
        with (container.files / "Dockerfile").open("a") as file:
            file.write(f"STOPSIGNAL {signal}\n")
        before = node.journal("billing").count("still waiting")
        container.make_image("exec").start()
        until(lambda: node.journal("billing").count("still waiting") > before, "exec waits")
        node.run("systemctl stop billing")
        assert node.state("billing") == "inactive", node.journal("billing")


def test_container_of_the_dotnet_sample_leads_as_uid_1654(cluster):
    [node] = cluster.boot(1)
    Container(cluster, "docker").make_image("dotnet", "sample").start()
    until(lambda: "A step with token" in node.journal("billing"), "the sample leads")
    assert "A step with token" in node.run(manual.span(PAGE, "journalctl"))
    assert node.run("ps -o uid= -C dotnet") == "1654"


def test_container_of_the_exec_sample_runs_and_stops_its_service(cluster):
    [node] = cluster.boot(1)
    container = Container(cluster, "podman")
    assert set(manual.block(PAGE, "COPY quorum ").splitlines()) < set(
        (container.files / "Dockerfile").read_text().splitlines())
    shutil.copy(REPOSITORY / "samples/Container/service.sh", container.files)
    container.make_image("exec").start()
    until(lambda: "service: running" in node.journal("billing"), "the sample leads")
    node.run("systemctl stop corosync")
    assert "service: stopping" in node.journal("billing")


def test_container_below_exec_gets_one_warning_on_each_node(cluster):
    cluster.boot()
    container = Container(cluster, "docker", stop_time=0).make_image_without_exec()
    unit = "quorum-leader@billing"
    for node in cluster.nodes:
        node.write("/usr/local/bin/billing",
                   "#!/bin/sh\nexec docker run --rm --network=host -v /dev/shm:/dev/shm localhost/billing\n", 755)
        node.run(f"systemctl enable --now {unit}")
    until(container.events, "the container runs in spite of the warning")
    for node in cluster.nodes:
        assert until(lambda: node.journal(unit).count("Docker's client"), f"exec warns on {node}") == 1
