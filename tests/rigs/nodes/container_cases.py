"""What docs/containers.md promises, with its files as they are written. The name of each case begins with container."""
import itertools
import re
import shutil

import manual
from cluster import REPOSITORY, until
from images import DEBIAN, PAGE, start_engine
from maintenance_cases import STEPS, create_leader_resource, hand_over_in_each_step
from program import LIKE_AN_AUTOMOUNT, Program, mount_data, script

ENGINES = ("docker", "podman")
KINDS = ("exec", "dotnet")
FILES = {"docker": "compose.yaml", "podman": "billing.container"}
# The containers have no other mount than /dev/shm, so the nodes mount their shared folder below it.
SHARED = "/dev/shm/shared"
MOUNT_CHECK = manual.line("docs/systemd.md", "ExecStartPre=") + "\n"


def for_each(*choices):
    def mark(case):
        case.variants = list(itertools.product(*choices))
        return case
    return mark


class Container(Program):
    # The default is longer than the engines wait by themselves.
    def __init__(self, cluster, engine, stop_time=11, has_data=False):
        self.engine = engine
        self.files = shutil.copytree(REPOSITORY / "samples/Container", cluster.shared / "files")
        if has_data:
            self.append(docker="      - /srv/billing/our data:/data\n", podman="Volume=/srv/billing/our data:/data\n")
        else:
            self.replace("billing.service", MOUNT_CHECK, "")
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

    def append(self, **lines):
        """Appends the lines that are given for this engine to its file."""
        with (self.files / FILES[self.engine]).open("a") as file:
            file.write(lines[self.engine])

    def replace(self, name, old, new):
        text = (self.files / name).read_text()
        assert text.count(old) == 1, (name, old)
        (self.files / name).write_text(text.replace(old, new))

    def harden(self):
        """Adds what people write to harden an image that changes its user. These nodes have no AppArmor."""
        self.replace("compose.yaml", "[KILL]", "[KILL, SETUID, SETGID]")
        self.replace("compose.yaml", "[label=disable]", "[label=disable, no-new-privileges]")
        self.append(docker="    cap_drop: [ALL]\n",
                    podman="DropCapability=ALL\nAddCapability=SETUID SETGID\nNoNewPrivileges=true\n")

    def change_user_at_the_start(self):
        """As the images of databases do with gosu."""
        file = self.files / "service.sh"
        change = "((EUID)) || exec setpriv --reuid 999 --regid 999 --clear-groups /service.sh"
        file.write_text(file.read_text().replace("\n", f"\n{change}\n", 1))
        file.chmod(0o755)  # In a private clone, only its owner can read the sample.
        return self

    def make_image(self, kind, variant="elected"):
        if kind == "dotnet":
            self.cluster.everywhere(f"{self.engine} load -i /shared/built/{variant}.tar")
            self.cluster.everywhere(manual.block("docs/install.md", "uidgid.uid.1654"))
            return self
        dockerfile = self.files / "Dockerfile"
        if variant in ("pacemaker", "election"):
            option = manual.span(PAGE, "--leader-source").replace("pacemaker", variant)
            leader = '"--leader=billing",'
            dockerfile.write_text(dockerfile.read_text().replace(leader, f'{leader}"{option}",'))
        commands = manual.block("samples/Container/README.md", "docker build").replace("docker", self.engine)
        self.cluster.everywhere("cd /shared/files\n" + commands)
        return self

    def make_image_without_exec(self):
        (self.files / "Dockerfile").write_text(
            f'FROM {DEBIAN}\nCOPY service.sh /\nSTOPSIGNAL SIGWINCH\nENTRYPOINT ["/service.sh"]\n')
        return self.make_image("exec")

    def start(self, option=""):
        commands = manual.block(PAGE, f"cp {FILES[self.engine]}")
        self.cluster.everywhere(f"cd /shared/files\n{commands.rstrip()} {option}")

    def enable(self):
        self.start()
        until(self.events, "a container runs its program")
        return self

    def expect_running(self, node, step):
        runs = f"systemctl is-active billing; {self.engine} ps -qf name=billing | grep ."
        until(lambda: node.succeeds(runs), f"the container is back after {step}")

    def expect_no_failure(self):
        for node in self.nodes:
            assert "Failed with result" not in node.journal("billing"), node.journal("billing")


def hand_over_when_docker_restarts(container):
    for step in ("systemctl restart docker", "systemctl stop docker; systemctl start docker"):
        with container.handover(step) as node:
            node.run(step)


def cut_off_a_leader_that_never_stops(container):
    container.set_stop_time("infinity")
    job_has_ended = "flock --nonblock /shared/stop-time true"
    with container.handover("partition", finishes=False) as node:
        node.run(f"{container.engine} exec --detach billing flock {SHARED}/stop-time sleep infinity")
        node.until(f"! {job_has_ended}")
        node.machine("cut")
        until(lambda: container.leader() is not node, "another node leads")
        assert node.succeeds(job_has_ended), "a job in the old leader's container runs beside the next leader"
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
    container.expect_no_failure()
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
    for step in ("pcs resource move billing", "dpkg -i /srv/pacemaker_*.deb"):
        with container.handover(step) as node:
            node.run(step)
    container.expect_no_failure()
    # Here corosync can stop while the container starts again, which leaves the unit "failed" until its next start.
    with container.handover("pcs cluster stop") as node:
        node.run("pcs cluster stop; pcs cluster start")
    # The program must be dead before the resource's stop fails, which would have the node fenced.
    container.set_stop_time("infinity")
    with container.handover("standby", finishes=False) as node:
        node.run("pcs node standby --wait; pcs node unstandby")


@for_each(ENGINES)
def test_container_of_an_unchanged_image_runs_hardened_below_the_exec_of_the_node(cluster, engine):
    cluster.boot()
    container = Container(cluster, engine).change_user_at_the_start().make_image_without_exec()
    container.append(docker=f"{manual.block(PAGE, 'entrypoint:')}    {manual.span(PAGE, 'stop_signal')}\n",
                     podman=f"{manual.block(PAGE, '--entrypoint')}{manual.span(PAGE, '--stop-signal')}\n")
    container.harden()
    node = container.enable().leader()
    assert node.run("ps -o uid= -C service.sh") == "999"
    assert "warning" not in node.journal("billing"), node.journal("billing")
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
    container = Container(cluster, engine, stop_time=3).make_image("exec", "election").enable()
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


@for_each(ENGINES)
def test_container_reports_a_failure_and_outlives_lost_leadership_with_restart_on_failure(cluster, engine):
    [node] = cluster.boot(1)
    container = Container(cluster, engine, stop_time=0)
    for unit in ("billing.service", "billing.container"):
        container.replace(unit, "Restart=always", "Restart=on-failure")
    container.replace("service.sh", "exit 0' USR1", "exit 1' USR1")
    container.replace("service.sh", "exit 0' TERM", "exit 75' TERM")
    container.make_image("exec").enable()
    with container.restart(node):
        node.run("systemctl kill --signal STOP corosync")
        until(lambda: "finished" in container.history(node), "the lease ends")
        node.run("systemctl kill --signal CONT corosync")
    container.expect_no_failure()

    node.run("pkill -USR1 -x service.sh")
    container.until_started(node, 3)
    assert "Failed with result 'exit-code'" in node.journal("billing")

    # This stop ends with the exit code of lost leadership, and the unit must still stay stopped.
    node.run("systemctl stop billing")
    assert node.state("billing") == "inactive", node.journal("billing")


@for_each(ENGINES, ("folder", "automount"))
def test_container_with_the_recipe_for_data_waits_for_its_mount_and_mounts_nothing(cluster, engine, mount_point):
    [node] = cluster.boot(1)
    container = Container(cluster, engine, stop_time=0, has_data=True).make_image("exec")
    container.replace("billing.container", f"#{MOUNT_CHECK}", MOUNT_CHECK)
    node.run("mkdir -p {/root/far,/srv/billing}/'our data'; touch '/root/far/our data/rows'")
    if mount_point == "automount":
        node.run(f"{LIKE_AN_AUTOMOUNT}; mkdir '/srv/billing/our data'")
    # Podman's unit would mount what /etc/fstab lists.
    if engine == "docker":
        node.run("echo /root/far /srv/billing none bind,noauto >>/etc/fstab; systemctl daemon-reload")
    container.start("--no-block")
    container.expect_waiting_for_mount(node)
    mount_data(node)
    container.until_started(node)
    node.run(f"{engine} exec billing sh -c 'test -e /data/rows'")


def test_container_of_podman_mounts_its_data_by_itself_as_its_file_warns(cluster):
    [node] = cluster.boot(1)
    container = Container(cluster, "podman", stop_time=0, has_data=True).make_image("exec")
    node.run("""mkdir -p {/root/far,/srv/billing}/'our data'; touch '/root/far/our data/rows'
        echo /root/far /srv/billing none bind,noauto >>/etc/fstab""")
    container.enable()
    node.run("podman exec billing sh -c 'test -e /data/rows'")


def test_container_of_docker_leaves_other_services_alone_and_survives_an_interrupted_update(cluster):
    [node] = cluster.boot(1)
    container = Container(cluster, "docker", stop_time=0).make_image("exec")
    container.append(docker="  db: {image: localhost/db, network_mode: host, init: true, command: sleep infinity}\n"
                            "  other: {image: localhost/missing}\n")
    container.enable()
    node.run(f"docker tag {DEBIAN} localhost/db; cd /etc/billing; docker compose up -d db")
    database = node.run("docker ps -qf name=db")
    node.run("docker tag localhost/billing localhost/db")
    with container.restart(node):
        node.run("systemctl restart corosync")
    assert node.run("docker ps -qf name=db") == database != ""

    # This is what newer releases of Compose leave if they are interrupted while they replace the container.
    with container.restart(node):
        node.run("systemctl stop billing; docker rename billing 0123456789ab_billing; systemctl start billing")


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


def test_container_below_exec_is_refused_once_by_each_unit_until_it_is_allowed(cluster):
    node = cluster.boot()[0]
    container = Container(cluster, "docker", stop_time=0).make_image_without_exec()
    node.write("/usr/local/bin/billing",
               "#!/bin/sh\nexec docker run --rm --network=host -v /dev/shm:/dev/shm localhost/billing\n", 755)
    for unit in ("quorum-exec@billing", "quorum-notify@billing", "quorum-leader@billing"):
        node.run(f"systemctl start --no-block {unit}")
        node.until(f"systemctl is-failed {unit}")
        assert (node.show(unit, "ExecMainStatus"), node.show(unit, "NRestarts")) == ("64", "0")
        assert node.journal(unit).count("Docker's client") == 1
    node.edit(unit, f"[Service]\nEnvironment={manual.span('docs/exec.md', 'QUORUM_ALLOW_UNSTOPPABLE')}\n")
    node.run(f"systemctl start {unit}")
    until(container.events, "the container runs")


def test_container_of_a_plain_client_is_healthy_only_while_its_node_is_quorate(cluster):
    node = cluster.boot()[0]
    start_engine(node, "docker")
    node.run("mkdir /root/client; cp /usr/bin/quorum /root/client")
    check = manual.block(PAGE, "HEALTHCHECK")
    node.write("/root/client/Dockerfile", f'FROM scratch\nCOPY quorum /\n{check}CMD ["/quorum", "watch"]\n')
    node.write("/root/client/compose.yaml", manual.block(PAGE, "localhost/client"))
    node.run("cd /root/client; docker build -t localhost/client .; docker compose up -d")

    def until_health_is(health):
        node.until(f"docker ps -qf health={health} | grep .")

    until_health_is("healthy")
    node.machine("cut")
    until_health_is("unhealthy")
    node.machine("heal")
    until_health_is("healthy")
    # The check ends with 2 then, which Docker's manual reserves.
    node.run("systemctl stop corosync")
    node.until("docker inspect -f '{{range .State.Health.Log}}{{.ExitCode}} {{end}}' $(docker ps -q) | grep -w 2")
    until_health_is("unhealthy")
    node.run("systemctl start corosync")
    until_health_is("healthy")
