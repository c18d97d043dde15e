"""The scripts of our packages, below running units."""
from cluster import until
from program import Program

CYCLE = "systemctl stop corosync; systemctl start corosync"


def upgrade_and_remove(cluster, install, remove):
    [node] = cluster.boot(1, packages=())

    def states(*names):
        return [node.state(f"quorum-leader@{name}") for name in names]

    def links(name):
        return node.run(f"find /etc/systemd /run/systemd/system -name 'quorum-*@{name}.service'")

    node.run(install.format("former"))
    leader = Program(cluster, "quorum-leader@billing", 3).enable()
    notify = Program(cluster, "quorum-notify@web", 3, "systemd-notify --ready").enable()
    for name in ("started", "runtime", "masked", "stopped"):
        Program(cluster, f"quorum-leader@{name}", 0)
    node.run("""systemctl start quorum-leader@started
        systemctl enable --now --runtime quorum-leader@runtime
        systemctl enable quorum-leader@masked quorum-leader@stopped quorum-exec@other
        systemctl mask quorum-leader@masked""")

    # The upgrade itself starts and stops nothing.
    with leader.undisturbed(), notify.undisturbed():
        node.run(install.format("new"))
        node.run(install.format("new"))
    assert states("started", "stopped") == ["active", "inactive"]
    assert "corosync" not in links("other")

    node.run("systemctl disable --now quorum-leader@stopped quorum-exec@other")
    assert not links("stopped")
    with leader.restart(node), notify.restart(node):
        node.upgrade("corosync")
    assert states("started") == ["active"]
    with leader.restart(node), notify.restart(node):
        node.run(CYCLE)
    assert states("runtime", "started", "masked", "stopped") == ["active", "inactive", "inactive", "inactive"]

    # As the manual warns, corosync starts an enabled unit even if it runs already.
    node.run("systemctl unmask quorum-leader@masked; systemctl start corosync")
    assert states("masked") == ["active"]

    with leader.undisturbed():
        node.run(install.format("former"))
    node.run("systemctl disable --now quorum-leader@masked")
    assert not links("masked")

    with leader.undisturbed():
        node.run(install.format("new"))
        node.run(remove)
    # Links that are left behind do not hinder corosync.
    node.run(CYCLE)
    node.reboot()
    assert node.state("corosync") == "active"


def test_deb_upgrade_makes_enabled_units_follow_corosync(cluster):
    upgrade_and_remove(cluster, "dpkg -i /shared/built/{}/quorum-managed_*.deb", "dpkg --purge quorum-managed")


def test_rpm_upgrade_makes_enabled_units_follow_corosync(cluster):
    # On Debian, rpm does not know that /bin/sh is installed.
    upgrade_and_remove(
        cluster, "rpm -U --nodeps --oldpackage --replacepkgs /shared/built/{}/quorum-managed-[0-9]*.rpm",
        "rpm -e quorum-managed")


def test_upgrade_says_what_to_do_if_pacemaker_has_the_leader_unit_as_a_resource(cluster):
    [node] = cluster.boot(1, packages=())
    upgrade = "dpkg -i /shared/built/new/quorum-managed_*.deb 2>&1"
    node.run("dpkg -i /shared/built/former/quorum-managed_*.deb")
    cluster.start_pacemaker()
    program = Program(cluster, "quorum-leader@billing", 3)
    node.run(f"pcs resource create billing ocf:quorum:leader; pcs resource create unit systemd:{program.unit} clone")
    # Without an order, Pacemaker stops both at once, and the program can get a SIGTERM for each.
    node.run("pcs constraint order billing then unit-clone kind=Optional")
    until(program.events, "Pacemaker starts the program")
    assert "systemctl edit --full quorum-leader@.service" in node.run(upgrade)
    edited = node.run("sed '/^PartOf=/d; /^After=/s/ pacemaker.service//' /lib/systemd/system/quorum-leader@.service")
    node.edit("--full quorum-leader@.service", edited)
    assert "Warning" not in node.run(upgrade)
    with program.restart(node):
        node.run("systemctl restart corosync")


def test_needrestart_leaves_our_units_alone_and_removal_stops_the_gateway(cluster):
    [node] = cluster.boot(1, ("quorum-managed", "quorum-gateway"))
    leader = Program(cluster, "quorum-leader@billing").enable()
    node.run("systemctl enable --now quorum-gateway; cp /usr/sbin/cron /root; mv /root/cron /usr/sbin")
    gateway, cron = node.show("quorum-gateway", "InvocationID"), node.show("cron", "InvocationID")
    with leader.undisturbed():
        node.run("dpkg -i /shared/built/new/*.deb; needrestart -l -r a")
    assert node.show("cron", "InvocationID") != cron, "needrestart restarts nothing at all"
    assert node.show("quorum-gateway", "InvocationID") == gateway
    node.run("dpkg --purge quorum-gateway")
    assert node.state("quorum-gateway") == "inactive"
    assert not node.run("find /etc/systemd -name 'quorum-gateway*'")
