"""The other units, and the recipes of the manual that need systemd."""
import re
import shutil

import manual
from cluster import REPOSITORY, until
from program import LIKE_AN_AUTOMOUNT, Program, mount_data

BOTH = ("quorum-managed", "quorum-gateway")
UNITS_WITH_DATA = "quorum-leader@leader quorum-exec@exec quorum-notify@notify billing"


def test_haproxy_comes_back_after_each_loss_of_quorum(cluster):
    node, *_ = cluster.boot()
    unit, answers = "quorum-notify@proxy", "curl -fsm 5 http://127.0.0.1:8080"
    node.write("/etc/proxy.cfg", "frontend web\n mode http\n bind 127.0.0.1:8080\n http-request return status 200\n")
    node.write("/usr/local/bin/proxy", "#!/bin/sh\nexec haproxy -Ws -n 100 -f /etc/proxy.cfg\n", 755)
    node.run(f"systemctl enable --now {unit}; {answers}")
    # A reload makes HAProxy name itself as the main process once more.
    for reloads in (False, True):
        master = node.show(unit, "MainPID")
        assert node.run(f"cat /proc/{master}/comm") == "haproxy"
        if reloads:
            worker = node.run(f"pgrep -P {master}; kill -USR2 {master}")
            node.until(f"[ ! -e /proc/{worker} ]")
        node.machine("cut")
        node.until(f"! pgrep -x haproxy && systemctl is-active {unit} | grep activating")
        node.machine("heal")
        cluster.until_whole()
        node.until(f"systemctl is-active {unit}; {answers}")
    node.run(f"systemctl stop {unit}")
    assert node.state(unit) == "inactive"
    assert "All workers exited" in node.journal(unit).rsplit("Stopping quorum-notify", 1)[1]


def test_each_advised_way_ends_a_program_that_ignores_sigterm_on_a_node_that_is_cut_off(cluster):
    node, other, _ = cluster.boot()
    cluster.start_pacemaker()

    def on_this_node(create):
        return f"""{create.strip().replace("mysvc", "NAME")} --disabled
            pcs constraint location NAME avoids node2 node3; pcs resource enable NAME"""

    exec_ = "systemd-run quorum exec --restart"
    elected = manual.leader_source("election")
    leased = {
        "strict": "systemctl start quorum-exec@NAME",
        "notify": "systemctl start quorum-notify@NAME",
        "leader": "systemctl start quorum-leader@NAME",
        "sigint": "systemctl start quorum-leader@NAME",
        "mixed": f"{exec_} --strict --kill-mode mixed -- NAME",
        "scope": f"{exec_} --strict -- systemd-run --scope NAME",
        "user": f"{exec_} --strict -- runuser -u nobody NAME",
        "nice": f"{exec_} --strict -- {manual.span('docs/stopping-work.md', 'nice')} NAME",
        "resource": on_this_node(manual.block("docs/pacemaker.md", "systemd:quorum-exec@")),
        "anything": on_this_node(manual.block("docs/pacemaker.md", "binfile=").replace("exec ", "exec --strict ")),
    }
    live = {"plain": f"{exec_} -- NAME", "standby": f"{exec_} --pacemaker -- NAME"}
    node.edit("quorum-leader@deaf-leader", elected)
    node.edit("quorum-leader@deaf-sigint", elected + manual.block("docs/systemd.md", "KillSignal="))
    for name, command in (leased | live).items():
        (cluster.shared / name).touch()
        # Both of its processes hold the lock.
        node.write(f"/usr/local/bin/deaf-{name}", f"""#!/bin/bash
            trap '' TERM INT; exec 9</shared/{name}; flock 9; systemd-notify --ready --pid=$$
            setsid sleep infinity & wait""", 755)
        node.run(command.replace("NAME", f"deaf-{name}"))

    def running(names):
        return f"for name in {' '.join(names)}; do flock --nonblock /shared/$name true || echo $name; done"

    until(lambda: other.run(running(leased | live)).split() == [*(leased | live)], "all programs run")
    leaders = {"leader", "sigint"}
    for name in leaders:
        other.run(f"systemd-run quorum exec --leader deaf-{name} --leader-source election -- "
                  f"flock --nonblock /shared/{name} touch /root/{name}-was-alone")
    node.machine("cut")
    # The other side may act as soon as it has its ring.
    other.until("corosync-quorumtool | grep '^Nodes: *2$'")
    assert other.run(running(leased.keys() - leaders)) == ""
    for name in leaders:
        other.until(f"test -e /root/{name}-was-alone")
    until(lambda: not other.run(running(live)), "the programs without a lease have ended")


def test_notify_unit_restarts_a_program_that_fails_and_not_one_that_is_done(cluster):
    [node] = cluster.boot(1)
    program = Program(cluster, "quorum-notify@web", ready="echo $$ >/run/web.pid; systemd-notify --ready").enable()
    node.run("kill -KILL $(cat /run/web.pid)")
    program.until_started(node, 2)
    assert node.state(program.unit) == "active"
    node.run("kill -USR1 $(cat /run/web.pid)")
    until(lambda: node.state(program.unit) == "inactive", "the unit has ended")
    assert program.history(node) == ["started", "started"]


def test_dotnet_host_becomes_ready_under_the_notify_unit(cluster):
    [node] = cluster.boot(1)
    node.run("ln -s /shared/built/ready/Ready /usr/local/bin/ready; systemctl enable --now quorum-notify@ready")
    assert node.state("quorum-notify@ready") == "active"
    node.run("systemctl stop corosync")
    assert node.state("quorum-notify@ready") == "inactive"


def test_node_boots_without_quorum_and_its_units_wait(cluster):
    node, *_ = cluster.boot()
    programs = [Program(cluster, "quorum-leader@billing", 0), Program(cluster, "quorum-exec@mail", 0),
                Program(cluster, "quorum-notify@web", 0, "systemd-notify --ready")]
    node.run(f"systemctl enable quorum-wait {' '.join(program.unit for program in programs)}")
    node.machine("shutdown")
    node.machine("cut")
    node.machine("boot")
    # Units that wait hold up neither the boot nor corosync.
    node.run("systemctl restart corosync")
    assert node.show("quorum-wait", "ActiveState") == "activating"
    assert not any(program.events() for program in programs)
    node.machine("heal")
    assert node.state("quorum-wait") == "active"
    for program in programs:
        program.until_started(node)

    node.run("systemctl stop corosync")
    node.run("systemctl restart quorum-leader@billing quorum-exec@mail")
    assert node.state("corosync") == "inactive", "our units must not start a corosync that somebody has stopped"


def install_units_with_the_recipe_for_data(cluster, more_lines=""):
    [node] = cluster.boot(1)
    node.run("""mkdir /root/far /srv/billing; touch /root/far/rows
        echo /root/far /srv/billing none bind,_netdev,nofail,noauto >>/etc/fstab""")
    # Each program looks for its data when it starts, and again at the end of a slow stop.
    reads = "test -e /srv/billing/rows || say empty"
    units = UNITS_WITH_DATA.split()
    programs = [Program(cluster, unit, f"3; {reads}", f"{reads}; systemd-notify --ready") for unit in units]
    for unit in units[:-1]:
        node.edit(unit, manual.block("docs/systemd.md", "After=srv-billing.mount") + more_lines)
    sample = re.sub(r"^#(?=\w+=)", "", (REPOSITORY / "samples/Leader/billing.service").read_text(), flags=re.MULTILINE)
    # This program is a script, whose child tells systemd that it is ready.
    node.write("/etc/systemd/system/billing.service", sample + "[Service]\nNotifyAccess=all\n" + more_lines)
    node.run("useradd --system billing; chmod 666 /shared/billing.log")
    node.run("install -D /usr/local/bin/billing /opt/billing/Leader")
    node.run(f"systemctl enable {UNITS_WITH_DATA}")
    return node, programs


def expect_start_only_with_the_data(node, programs):
    for program in programs:
        program.expect_waiting_for_mount(node)
    mount_data(node)
    for program in programs:
        program.until_started(node)
        assert node.state(program.unit) == "active"


def test_units_with_the_recipe_for_data_wait_for_its_mount_and_mount_nothing(cluster):
    node, programs = install_units_with_the_recipe_for_data(cluster)
    # With nothing mounted, the manual's command must not leave its file in the empty folder.
    assert not node.succeeds(manual.block("docs/systemd.md", "touch /srv/billing"))
    node.reboot()
    node.run("systemctl restart corosync; quorum wait --timeout 3m")
    expect_start_only_with_the_data(node, programs)
    node.reboot()
    for program in programs:
        assert program.history(node) == ["started", "stopping", "finished"], (program.unit, program.events())


def test_units_with_the_recipe_for_data_wait_in_a_sandbox(cluster):
    sandbox = "[Service]\nProtectSystem=strict\nReadWritePaths=/srv/billing /shared /dev/shm\n"
    node, programs = install_units_with_the_recipe_for_data(cluster, sandbox)
    node.run(f"systemctl start --no-block {UNITS_WITH_DATA}")
    expect_start_only_with_the_data(node, programs)


def test_units_with_the_recipe_for_data_wait_at_an_automount(cluster):
    node, programs = install_units_with_the_recipe_for_data(cluster)
    node.run(f"{LIKE_AN_AUTOMOUNT}; systemctl start --no-block {UNITS_WITH_DATA}")
    expect_start_only_with_the_data(node, programs)


def test_cron_job_runs_on_the_leader_alone(cluster):
    cluster.boot()
    for node in cluster.nodes:
        node.run(manual.block("docs/exec.md", "@cron-leader"))
        node.write("/usr/local/bin/backup.sh", "#!/bin/sh\nhostname >>/shared/backup.log\n", 755)
        node.write("/etc/cron.d/backup", manual.block("docs/exec.md", "0 3 * * *").replace("0 3", "* *"))
    cluster.nodes[0].until("test -s /shared/backup.log")
    [leader] = [node for node in cluster.nodes if node.succeeds("pgrep -fx 'sleep infinity'")]
    for other in cluster.other_than(leader):
        other.until("pgrep -f '^quorum wait'")
    assert set(leader.run("cat /shared/backup.log").split()) == {str(leader)}


def test_pacemaker_alone_starts_and_stops_the_exec_unit_that_it_owns(cluster):
    first, *_ = cluster.boot()
    cluster.start_pacemaker()
    program = Program(cluster, "quorum-exec@NAME", 3)
    first.run("pcs resource defaults update resource-stickiness=1")
    first.run(manual.block("docs/pacemaker.md", "systemd:quorum-exec@"))
    node = until(program.events, "Pacemaker starts the program")[0].node
    node.upgrade("corosync")
    cluster.until_whole()
    assert program.leader() is not node
    assert [event.what for event in program.events()] == ["started", "stopping", "finished", "started"]
    assert node.state(program.unit) == "inactive"

    node.run(manual.block("docs/containers.md", "force-filesystem-sockets"))
    cluster.until_whole()
    node.run("test -S /tmp/quorum || test -S /run/quorum; quorum wait --timeout 3m")


def test_gateway_takes_its_options_and_the_port_of_the_exporter(cluster):
    [node] = cluster.boot(1, BOTH)
    node.run(manual.block("docs/gateway.md", "systemctl enable"))
    node.until(manual.block("docs/gateway.md", "--noproxy"))
    node.until("systemctl status quorum-gateway | grep -i 'Status: .quorate'")

    node.edit("quorum-gateway", manual.block("docs/gateway.md", "--allow-remote").replace("10.0.0.1", "10.77.0.1"))
    node.run("systemctl restart quorum-gateway")
    node.until("curl -fs http://node1:9764/readyz")

    cluster.start_pacemaker()
    # Only the exporter's unit and its port matter here.
    node.write("/etc/systemd/system/ha_cluster_exporter.service",
               "[Service]\nExecStart=python3 -m http.server -d /srv 9664\n[Install]\nWantedBy=multi-user.target\n")
    node.run("systemctl enable --now ha_cluster_exporter")
    node.until("curl -fs http://127.0.0.1:9664")
    node.edit("quorum-gateway", manual.block("docs/prometheus.md", "GATEWAY_OPTIONS="))
    *commands, check = manual.block("docs/prometheus.md", "systemctl enable").splitlines()
    node.run("\n".join(commands))
    node.until(f"({check}\n) | grep -cE '(corosync|pacemaker).* 1$' | grep -x 2")


def test_command_of_a_copied_gateway_can_do_what_its_unit_allows(cluster):
    [node] = cluster.boot(1, packages=())
    shutil.copytree(REPOSITORY / "deploy", cluster.shared / "deploy")
    node.run("dpkg-deb -x /shared/built/new/quorum-gateway_*.deb /root/deb; cp /root/deb/usr/bin/* /usr/local/bin")
    node.run("cd /shared\n" + manual.block("docs/install.md", "systemd-tmpfiles"))
    node.write("/usr/local/bin/changed", """#!/bin/sh
        systemctl start cron && works=unit
        touch /var/log/quorum-gateway/log && works="$works log"
        mktemp && works="$works mktemp"
        ip address replace 10.77.0.200/24 dev eth0 && works="$works address"
        echo "$works" >>/run/quorum-gateway/works
        """, 755)
    option = '[Service]\nEnvironment="GATEWAY_OPTIONS=--on-change /usr/local/bin/changed"\n'
    for lines, works in (("", "unit"), (manual.block("docs/gateway.md", "CAP_NET_ADMIN"), "unit log mktemp address")):
        node.edit("quorum-gateway", option + lines)
        node.run("systemctl restart quorum-gateway")
        node.until(f"grep -x '{works}' /run/quorum-gateway/works")


def test_address_of_keepalived_follows_quorum_and_the_leader(cluster):
    cluster.boot(3, BOTH)
    configuration = manual.block("docs/keepalived.md", "vrrp_instance")

    def holders():
        return [node for node in cluster.nodes if "10.77.0.200" in node.run("ip address")]

    for node in cluster.nodes:
        node.write("/etc/keepalived/keepalived.conf", configuration)
        node.run("systemctl enable --now quorum-gateway keepalived")
    holder = until(holders, "a node has the address")[0]
    holder.machine("cut")
    until(lambda: set(holders()) - {holder}, "another node has the address")
    assert holder not in holders()
    holder.machine("heal")
    cluster.until_whole()

    cluster.delay_starts_of_corosync()
    program = Program(cluster, "quorum-leader@billing", 0).enable()
    for node in cluster.nodes:
        node.edit("quorum-gateway", manual.block("docs/keepalived.md", "--leader billing"))
        node.write("/etc/keepalived/keepalived.conf", configuration.replace("/state", "/state.billing"))
        node.run("systemctl restart quorum-gateway keepalived")
    until(lambda: holders() == [program.leader()], "the leader has the address")
    with program.handover("upgrade of corosync") as node:
        node.upgrade("corosync")
    until(lambda: holders() == [program.leader()], "the next leader has the address")


def test_sandbox_of_a_unit_causes_the_errors_that_the_manual_names(cluster):
    [node] = cluster.boot(1)

    def status(*lines):
        return node.run(f"systemd-run -q --pipe -p {' -p '.join(lines)} quorum status 2>&1 && echo works || :")

    node.run(manual.span("docs/errors.md", "systemctl status"))
    assert "Nobody listens" in status(manual.span("docs/errors.md", "PrivateNetwork="))
    assert "does not exist here" in status(manual.span("docs/errors.md", "TemporaryFileSystem="))
    assert "refused this process" in status("DynamicUser=yes")
    node.run("groupadd -g 1654 askers; corosync-cmapctl -s uidgid.gid.1654 u8 1")
    assert status("DynamicUser=yes", "Group=askers").endswith("works")
