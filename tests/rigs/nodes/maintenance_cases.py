"""What docs/maintenance.md and docs/systemd.md promise for each step."""
import re

import manual
from cluster import BOUND, run, until
from program import Program

UNIT = "quorum-leader@billing"
PAGE = "docs/maintenance.md"
UNITS_PAGE = "docs/systemd.md"

STEPS = {
    "upgrade of corosync": lambda node: node.upgrade("corosync"),
    "reboot": lambda node: node.reboot(manual.line(PAGE, "--without . && systemctl reboot")),
    "restart of corosync": lambda node: node.run("systemctl restart corosync"),
    "stop and start of corosync": lambda node: node.run(
        f"systemctl stop corosync; systemctl start {'pacemaker' if node.cluster.has_pacemaker else 'corosync'}"),
}


def options(text):
    return f'[Service]\nEnvironment="LEADER_OPTIONS={text}"\n'


def create_leader_resource(cluster):
    cluster.start_pacemaker()
    cluster.enable_fencing()
    cluster.nodes[0].run(manual.line("docs/pacemaker.md", "pcs resource create billing"))


def hand_over_in_each_step(program):
    for name, step in STEPS.items():
        with program.handover(name) as node:
            step(node)
    with program.handover("shutdown") as node:
        node.machine("shutdown")
        assert program.leader() is not node
        node.machine("boot")
    with program.handover("corosync stays stopped") as node:
        node.run("systemctl stop corosync")
        assert program.leader() is not node
        STEPS["stop and start of corosync"](node)
    with program.handover("restart of the unit") as node:
        node.run(f"systemctl restart {program.unit}")
    for step in STEPS.values():
        with program.undisturbed():
            step(program.cluster.other_than(program.leader())[0])


def test_leader_of_pacemaker_finishes_in_each_step(cluster):
    cluster.boot()
    create_leader_resource(cluster)
    program = Program(cluster, UNIT).enable(manual.leader_source("pacemaker"))
    hand_over_in_each_step(program)

    ssh = 'ssh() { tests/rigs/nodes/machines on "${1#node}" sh -c "${*:2}"; }\n'
    run("bash", "-c", ssh + manual.block(PAGE, "for node in"), MACHINES=cluster.name, timeout=3 * BOUND)
    cluster.until_whole()
    program.leader()
    history = " ".join(event.what for event in program.events())
    assert re.fullmatch("(started stopping finished )+started", history), program.events()


def test_longer_grace_lets_the_program_finish_when_pacemaker_takes_the_lead(cluster):
    cluster.boot()
    create_leader_resource(cluster)
    # Longer than the default grace of the resource, too.
    program = Program(cluster, UNIT, stop_time=12).enable(options("--leader-source pacemaker"))
    standby = "pcs node standby --wait; pcs node unstandby"
    with program.handover("standby", finishes=False) as killed:
        killed.run(standby)

    with program.undisturbed():
        killed.run(manual.block(UNITS_PAGE, "pcs resource update"))
    with program.handover("restart of the unit"):
        for node in cluster.nodes:
            node.edit(UNIT, manual.block(UNITS_PAGE, "--grace 80s"))
            node.run(f"systemctl restart {UNIT}")
    for step in (standby, "pcs resource move billing", "pcs cluster stop; pcs cluster start",
                 "systemctl restart pacemaker", "dpkg -i /srv/pacemaker_*.deb"):
        with program.handover(step) as node:
            node.run(step)
    assert re.search("SIGKILL.*--grace", killed.journal(UNIT)), killed.journal(UNIT)


def test_elected_leader_finishes_in_each_step(cluster):
    cluster.boot()
    cluster.delay_starts_of_corosync()
    program = Program(cluster, UNIT).enable()
    hand_over_in_each_step(program)
    for event in program.events():
        assert str(event.token) in event.node.journal(UNIT), f"the journal lacks the start of {event}"


def test_next_of_five_nodes_does_not_wait_for_the_lease_duration(cluster):
    cluster.boot(5)
    # No wait of a test lasts as long as this lease.
    program = Program(cluster, UNIT, stop_time=3).enable(options("--lease-duration 10m"))
    hand_over_in_each_step(program)

    # In the end, each candidate has started while a node was missing.
    missing = cluster.nodes.pop()
    missing.machine("shutdown")
    cluster.until_whole()
    for name, step in [*STEPS.items()] * 2:
        with program.handover(f"{name} without {missing}") as node:
            # Waits for a new lease. If the leader ends just after a node has left, the next one waits for the duration.
            node.run("quorum exec --strict -- true")
            step(node)


def test_default_lease_outlasts_a_node_that_returns_to_one_node_before_the_other(cluster):
    cluster.boot()
    short = Program(cluster, "quorum-leader@short", 0).enable(options("--lease-duration 4s"))
    default = Program(cluster, UNIT, 0).enable()
    # The program with the short lease shows that the fault has happened. That depends on when it last renewed.
    for restarts in range(1, 16):
        node = next(node for node in cluster.nodes if node not in (short.leader(), default.leader()))
        route = f"blackhole 10.77.0.{default.leader().number}"
        with default.undisturbed():
            # The second link may come up as soon as the first is up. A longer cut would be a fault of the network.
            node.run(f"""systemctl stop corosync; ip route add {route}; systemctl start corosync
                until journalctl _PID=$(pidof corosync) | grep -q 'PMTUD link change'; do sleep 0.1; done
                ip route delete {route}""")
            cluster.until_whole()
            short.leader()
        if len(short.events()) > 1:
            break
    # The short lease can also end a moment after the cluster is whole again.
    with default.undisturbed():
        short.leader()
    history = " ".join(event.what for event in short.events())
    assert history != "started", f"none of {restarts} restarts has ended the short lease, so this case shows nothing"
    assert re.fullmatch("(started stopping finished )+started", history), short.events()
    cluster.notes.append(f"restart {restarts} has ended the short lease")


def test_quorum_device_outlasts_the_programs_that_need_its_vote(cluster):
    node, _, arbiter = cluster.boot()
    cluster.everywhere("systemctl disable --now corosync")
    arbiter.run("systemd-run -p RuntimeDirectory=corosync-qnetd corosync-qnetd -f -s off")
    # The arbiter stays in the node list. With lms, the two others then have quorum only through the device.
    cluster.nodes.remove(arbiter)
    device = r"device {\nmodel: net\nnet {\ntls: off\nhost: node3\nalgorithm: lms\n}\n}"
    cluster.everywhere(f"""sed -i '/provider:/a wait_for_all: 0\\n{device}' /etc/corosync/corosync.conf
        systemctl enable --now corosync corosync-qdevice""")
    for each in cluster.nodes:
        each.until("corosync-quorumtool | grep 'Total votes: *4'")
    programs = [Program(cluster, UNIT), Program(cluster, "quorum-exec@mail"),
                Program(cluster, "quorum-notify@web", ready="systemd-notify --ready")]
    for program in programs:
        node.run(f"systemctl enable --now {program.unit}")
        program.until_started(node)
    node.machine("shutdown")
    node.machine("boot")
    for program in programs:
        assert program.history(node)[:3] == ["started", "stopping", "finished"], (program.unit, program.events())


def test_elected_leader_does_not_depend_on_pacemaker(cluster):
    cluster.boot()
    program = Program(cluster, UNIT, stop_time=3).enable(manual.leader_source("election"))
    with program.undisturbed():
        program.leader().upgrade("pacemaker")
        cluster.start_pacemaker()
        program.leader().run("pcs node standby --wait; pcs node unstandby; systemctl restart pacemaker")
    with program.handover("pcs cluster stop") as node:
        node.run("pcs cluster stop; pcs cluster start")


def test_crash_of_corosync_ends_the_program_and_leaves_the_unit_running(cluster):
    cluster.boot()
    program = Program(cluster, UNIT, stop_time="infinity").enable()
    with program.handover("crash of corosync", finishes=False) as node:
        invocation = node.show(UNIT, "InvocationID")
        node.run("systemctl kill --signal KILL corosync")
        until(lambda: program.leader() is not node, "another node leads")
        assert not node.succeeds("pgrep -x billing")
        node.run("systemctl start corosync")
    assert node.show(UNIT, "InvocationID") == invocation

    # corosync also crashes while its planned stop waits for the program.
    with program.handover("crash during a stop", finishes=False) as node:
        node.run("systemctl stop --no-block corosync")
        until(lambda: program.history(node)[-1] == "stopping", "the program stops")
        node.run("systemctl kill --signal KILL corosync")
        assert program.leader() is not node
        assert not node.succeeds("pgrep -x billing")
        node.run("systemctl start corosync")


def test_program_finishes_before_all_nodes_shut_down_and_runs_again_when_they_boot(cluster):
    cluster.boot()
    program = Program(cluster, UNIT, stop_time=3).enable(options("--lease-duration 45s"))
    with program.handover("shutdown of all nodes") as leader:
        for node in [*cluster.other_than(leader), leader]:
            node.run(f"systemctl stop {UNIT}")
        for verb in ("shutdown", "boot"):
            for node in cluster.nodes:
                node.machine(verb)


def test_corosync_waits_for_the_whole_stop_grace_and_no_longer(cluster):
    [node] = cluster.boot(1)
    slow = Program(cluster, "quorum-notify@slow", stop_time=70, ready="systemd-notify --ready").enable()
    slower = Program(cluster, "quorum-leader@slower", stop_time=95).enable(manual.block(UNITS_PAGE, "--stop-grace"))
    hung = Program(cluster, UNIT, stop_time="infinity").enable()
    with slow.restart(node), slower.restart(node), hung.handover("upgrade of corosync", finishes=False):
        node.upgrade("corosync")
    assert re.search("SIGKILL.*--stop-grace", node.journal(UNIT)), node.journal(UNIT)
    assert "Failed with result" not in node.journal("corosync")


def test_programs_of_every_node_finish_in_each_step(cluster):
    node, *others = cluster.boot()
    cluster.delay_starts_of_corosync()
    plain = Program(cluster, "quorum-notify@plain", 3, "systemd-notify --ready").enable()
    main = Program(cluster, "quorum-notify@main", 3, "systemd-notify --ready --pid=$$").enable()
    edited = Program(cluster, "quorum-exec@edited", 3).enable()
    node.edit(edited.unit, manual.block("docs/systemd.md", "PartOf="))
    node.run(manual.span("docs/systemd.md", "systemctl enable quorum-exec@").replace("NAME", "edited"))
    for each in cluster.nodes:
        edited.until_started(each)
    for step in STEPS.values():
        with plain.restart(node), main.restart(node), edited.restart(node):
            step(node)
    for program in (plain, main, edited):
        assert "Failed with result" not in node.journal(program.unit), node.journal(program.unit)
        assert [program.history(other) for other in others] == [["started"]] * 2, program.events()


def test_postgresql_needs_no_recovery_and_loses_no_row(cluster):
    first, *_ = cluster.boot()
    unit = "quorum-leader@database"
    postgres = "setpriv --reuid postgres --regid postgres --init-groups /usr/lib/postgresql/*/bin"
    psql = "psql -qAt 'host=node1,node2,node3 user=postgres connect_timeout=5'"
    first.run(f"{postgres}/initdb --no-sync /shared/data; echo host all all samenet trust >>/shared/data/pg_hba.conf")
    for node in cluster.nodes:
        node.write("/usr/local/bin/database", f"#!/bin/sh\nexec {postgres}/postgres -D /shared/data -h '*'\n", 755)
        node.edit(unit, manual.block("docs/systemd.md", "KillSignal="))
        node.run(f"systemctl enable --now {unit}")
    first.until(f"{psql} -c 'create table confirmed (id uuid)'")
    # Each node has a client that keeps its connection open.
    for node in cluster.nodes:
        node.write("/root/write.sql", "insert into confirmed values (gen_random_uuid()) returning id \\watch 0.05\n")
        node.write("/etc/systemd/system/client.service", f"""[Service]
            ExecStart={psql} -f /root/write.sql
            StandardOutput=append:/shared/confirmed
            StandardError=journal
            Restart=always
            RestartSec=3
            [Install]
            WantedBy=multi-user.target
            """)
        node.run("systemctl enable --now client")

    def confirmed():
        return set(re.findall("[-0-9a-f]{36}", (cluster.shared / "confirmed").read_text()))

    def until_rows_are_written():
        cluster.until_whole()
        before = len(confirmed())
        until(lambda: len(confirmed()) > before + 20, "the clients write")

    for node in cluster.nodes:
        for step in ("upgrade of corosync", "reboot"):
            # Each step hits the node that runs the database.
            for other in cluster.other_than(node):
                other.run(f"systemctl stop {unit}")
            node.until("pg_isready")
            cluster.everywhere(f"systemctl start {unit}")
            until_rows_are_written()
            STEPS[step](node)
            until_rows_are_written()
    rows = confirmed()
    assert rows <= set(first.run(f"{psql} -c 'select id from confirmed'").split())
    journals = "\n".join(node.journal(unit) for node in cluster.nodes)
    starts = re.findall("database system was (shut down at|.*)", journals)
    assert len(starts) > 6 and set(starts) == {"shut down at"}, starts
    assert "Failed with result" not in journals
    cluster.notes.append(f"{len(starts)} starts, {len(rows)} confirmed rows")


def test_dotnet_sample_stops_while_it_still_leads_in_each_step(cluster):
    cluster.boot()
    cluster.everywhere("cd /shared/built\n" + manual.block("samples/Leader/README.md", "systemctl enable"))

    def term_after(token):
        terms = {int(found): node for node in cluster.nodes
                 for found in re.findall(r"A step with token (\d+)", node.journal("billing")) if int(found) > token}
        return terms and max(terms.items())

    def take_each_step(token):
        token, node = until(lambda: term_after(token), "a node leads")
        for name, step in STEPS.items():
            assert node.run("ps -o user= -C Leader") == "billing"
            step(node)
            cluster.until_whole()
            assert node.state("billing") == "active", name
            stop, stopped, _ = node.journal("billing").split(f"A step with token {token}", 1)[1].partition("Stopped")
            assert stopped and "Deactivated successfully" in stop and not re.search("warn:|fail:", stop), (name, stop)
            token, node = until(lambda: term_after(token), f"a node leads after {name}")

    take_each_step(0)
    cluster.everywhere("systemctl disable --now billing; journalctl --rotate; rm /var/log/journal/*/*@*")
    create_leader_resource(cluster)
    cluster.everywhere("cp -r /shared/built/billing-pacemaker/* /opt/billing; systemctl enable --now billing")
    take_each_step(0)
