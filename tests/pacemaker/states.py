#!/usr/bin/env python3
"""states.py [--record FOLDER] QUORUM...

Takes a real cluster of three nodes through many states. In each, what the command QUORUM says must agree with
corosync-quorumtool and crm_mon at the same moment, and each problem that they show must be among its own.
--record keeps crm_mon's answers: ProblemTests reads some from its folder Answers. It takes about six
minutes. The exit code is 1 if anything disagreed. Needs root, and what tests/pacemaker/cluster needs.
"""
import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

CLUSTER = str(Path(__file__).with_name("cluster"))
STATE = Path(os.environ.setdefault("PACEMAKER_DIR", f"/tmp/quorum-pacemaker-states-{os.getpid()}"))
NET = os.environ.setdefault("PACEMAKER_NET", "10.79.0")
SECOND_NET = "10.80.0"
RECORD = Path(sys.argv[2]) if sys.argv[1:2] == ["--record"] else None
# A command on a node starts in the root directory.
QUORUM = [os.path.abspath(word) if "/" in word else word for word in sys.argv[3 if RECORD else 1:]]
SILENT = "Pacemaker does not answer on this node"
STOPPED = "Pacemaker does not run on this node"

# An agent whose action fails while there is a file /run/fail-RESOURCE-ACTION.
AGENT = """#!/bin/sh
state=/run/moody-$OCF_RESOURCE_INSTANCE
[ ! -e "/run/fail-$OCF_RESOURCE_INSTANCE-$1" ] || { echo "ocf-exit-reason:it can't $1" >&2; exit 1; }
case $1 in
meta-data) echo '<resource-agent name="moody"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) : >"$state" ;;
stop) rm -f "$state" ;;
monitor) [ -e "$state" ] || exit 7 ;;
esac
"""
states, wrong = [], []


def cluster(*words):
    return subprocess.run([CLUSTER, *map(str, words)], text=True, capture_output=True, check=False)


def sh(node, script):
    return cluster("exec", node, "bash", "-c", script).stdout


def quorum(node, words):
    return cluster("exec", node, *QUORUM, *words.split(), "--timeout", "30s")


def until(pattern, node=1, command="crm_mon -1rfR", there=True):
    end = time.monotonic() + 180
    while bool(re.search(pattern, text := sh(node, command))) != there:
        if time.monotonic() > end:
            sys.exit(f"'{command}' never came to {pattern!r}:\n{text}")
        time.sleep(1)


def create(scope, xml):
    sh(1, f"cibadmin --modify --allow-create --scope {scope} --xml-text '<{scope}>{xml}</{scope}>'")


def delete(*ids):
    for name in ids:
        sh(1, f"cibadmin --delete --xpath \"//*[@id='{name}']\"")


def meta(name, **values):
    pairs = "".join(f'<nvpair id="{name}-{key}" name="{key.replace("_", "-")}" value="{value}"/>'
                    for key, value in values.items())
    return f'<meta_attributes id="{name}-meta">{pairs}</meta_attributes>' if values else ""


def primitive(name, agent="quorum:moody", on_fail="restart", inner="", **values):
    provider, kind = agent.split(":")
    return (f'<primitive id="{name}" class="ocf" provider="{provider}" type="{kind}">{inner}{meta(name, **values)}'
            f'<operations><op id="{name}-op" name="monitor" interval="3s" timeout="60s" on-fail="{on_fail}"/>'
            "</operations></primitive>")


def prefer(name, node, score=100):
    create("constraints", f'<rsc_location id="{name}-{node}" rsc="{name}" node="{node}" score="{score}"/>')


def option(name, value):
    sh(1, f"crm_attribute --name {name} --update {value}")


def settle():
    cluster("settle", 1)


def shown_by(text):
    """What crm_mon shows: the nodes' states, and the problems as pairs of a topic and a name."""
    sections = dict(re.findall(r"^(\w[\w ]*):\n((?:  .*\n)*)", text, re.M))
    nodes = dict(re.findall(r"Node (\w+)(?:@\w*)?(?: \(\w+\))?: (.*)", sections.get("Node List", "")))
    problems, instances = set(), {}
    for name, words in re.findall(r"\* (\w+)\s+\(\S+\):\s+(.*)", sections.get("Full List of Resources", "")):
        instances.setdefault(name, []).append(words)
    for name, words in instances.items():
        if any("blocked" in one for one in words):
            problems.add(("blocked", name))
        stopped = all(one.startswith("Stopped") and "disabled" not in one for one in words)
        if any("FAILED" in one or "blocked" in one for one in words) or (stopped and "keep all resources" not in text):
            problems.add(("service", name))
    problems |= {("service", name) for name in re.findall(
        r"\* (\w+?)_(?:start|stop|monitor|promote)_\d+ on", sections.get("Failed Resource Actions", ""))}
    problems |= {("fencing", name) for name, rest in re.findall(r"\* \w+ of (\w+) (?:failed|pending)(.*)", text)
                 if "a later attempt" not in rest}
    problems |= {("fencing", name) for name, words in nodes.items() if "UNCLEAN" in words}
    return nodes, problems


def disagreements(status, votes, text):
    """Compares quorum status --json with corosync-quorumtool, and with the text of crm_mon."""
    if "votes" not in status:
        yield f"quorum has no votes: {status}"
        return
    told = [int(re.search(rf"{name}: +(\d+)", votes)[1]) for name in ("Expected votes", "Total votes", "Quorum")]
    members = [int(one) for one in re.findall(r"^ +(\d+) +\d+ ", votes, re.M)]
    if (status["quorate"], [*status["votes"].values()], status["members"]) != ("Yes" in votes, told, members):
        yield "corosync-quorumtool has other votes"
    ours = {("fencing", one["node"]) if "encing" in one["kind"] else ("service", one["service"])
            for one in status["problems"] if one["kind"] != "linkDown"}
    ours |= {("blocked", one["service"]) for one in status["problems"] if one["kind"] == "serviceBlocked"}
    known = {one["name"]: one["pacemaker"]
             for one in status["nodes"] + status.get("remoteNodes", []) if "pacemaker" in one}
    nodes, problems = shown_by(text)
    if problems != ours:
        yield f"crm_mon has the problems {sorted(problems)}, and quorum {sorted(ours)}"
    if nodes.keys() != known.keys() or (not nodes and "pacemakerError" not in status):
        yield f"crm_mon has the nodes {sorted(nodes)}, and quorum {sorted(known)}"
        return
    for name, words in nodes.items():
        node = known[name]
        all_unmanaged = "DISABLED ***" in text and "keep all" not in text
        if (node["standby"] != ("standby" in words) or node["unclean"] != ("UNCLEAN" in words)
                or node["online"] == ("offline" in words.lower())
                or node["maintenance"] != ("maintenance" in words or all_unmanaged)
                or ("pending" in (node["text"] or "")) != ("pending" in words)):
            yield f"crm_mon says '{words}' about {name}, and quorum {node}"


def state(name, *expected, at=1):
    """expected: a command of quorum, its exit code, and patterns for its output."""
    def look():
        return sh(at, "corosync-quorumtool -s | grep -v Date"), sh(at, "crm_mon -1rfR --fence-history=2")

    def essence(seen):
        return seen[0], shown_by(seen[1])

    # The same moment: the cluster is the same before and after.
    for _ in range(5):
        before = look()
        status = json.loads(quorum(at, "status --json").stdout)
        answer = sh(at, "crm_mon --output-as=xml --fence-history=3 --inactive")
        if essence(look()) == essence(before):
            break
    found = list(disagreements(status, before[0], before[1]))
    print(f"== {name}")
    for words, code, *patterns in expected:
        run = quorum(at, words)
        text = re.sub(r"\A(?:.{12} .*\n)*?(?:node \d .*\n)+settings .*\n", "", run.stdout) + run.stderr
        print(f"$ quorum {words}  # {run.returncode}\n{text}", end="")
        found += [f"'{words}' ends with {run.returncode}, not {code}"] * (run.returncode != code)
        found += [f"'{words}' does not say {pattern!r}" for pattern in patterns if not re.search(pattern, text)]
    if RECORD and "<nodes>" in answer:
        (RECORD / f"{name}.xml").write_text(re.sub(r"  <node_history>.*</node_history>\n", "", answer, flags=re.S))
    judge(name, found)
    states.append(name)


def judge(name, found):
    for text in found:
        print(f"WRONG in {name}: {text}")
    wrong.extend(found)
    sys.stdout.flush()


def services():
    (STATE / "ocf/quorum/moody").write_text(AGENT)
    (STATE / "ocf/quorum/moody").chmod(0o755)
    create("resources", primitive("web", is_managed="true", target_role="Started")
           + f'<clone id="db-clone">{meta("db-clone", promotable="true")}'
           + f'{primitive("db", "pacemaker:Stateful")}</clone>'
           + primitive("lead", "quorum:leader", inner='<instance_attributes id="lead-i"><nvpair id="lead-name" '
                       'name="name" value="billing"/></instance_attributes>', resource_stickiness=1))
    prefer("web", "node3")
    settle()
    state("healthy", ("status", 0, r"\AQuorate with 3 of 3 votes; one node may leave.\n\Z"),
          ("check --without node3 --services", 0, "web moves to node"), ("leaders", 0, "billing: node., since"))
    leaders = {re.sub(r'"local":\w+', "", quorum(node, "leaders --json").stdout) for node in (1, 2, 3)}
    judge("healthy", [f"the nodes name other leaders: {leaders}"] * (len(leaders) != 1))

    prefer("web", "node1", "-INFINITY")
    prefer("web", "node2", "-INFINITY")
    state("bound-to-one-node", ("check --without node3", 0, "web has nowhere to go"),
          ("check --without node3 --services", 1), ("check --without node2 --services", 0))
    sh(1, "crm_standby -N node3 -v on")
    settle()
    state("standby-and-stopped", ("status", 0, "Service web is stopped", r"node3 \(standby\)"))
    sh(1, "crm_standby -N node3 -D")
    delete("web-node1", "web-node2")
    settle()
    sh(1, "crm_resource --meta -r web -p is-managed -v false")
    state("unmanaged", ("status", 0, r"web \(unmanaged\)"), ("check --without node3 --services", 1, "web is unmanaged"))
    sh(1, "crm_resource --meta -r web -p is-managed -v true; crm_resource --meta -r web -p target-role -v Stopped")
    settle()
    state("disabled", ("status", 0, r"web \(disabled\)"))
    sh(1, "crm_resource --meta -r web -p target-role -v Started")
    settle()
    sh(3, "rm /run/moody-web")
    until("web_monitor")
    settle()
    state("recovered", ("status", 0, "web runs on node3, but its monitor failed on node3"))
    for node in (1, 2, 3):
        sh(node, "touch /run/fail-web-start; rm -f /run/moody-web")
    until(r"(?s)(web_start_0.*){3}")
    settle()
    state("start-fails", ("status", 0, "web is stopped: start failed on node. .*it can't start"))
    for node in (1, 2, 3):
        sh(node, "rm /run/fail-web-start")
    sh(1, "crm_resource --cleanup")
    until("web.*Started node3")
    option("stonith-enabled", "false")
    state("no-fencing", ("status", 0, "fencing is disabled"))
    sh(3, "touch /run/fail-web-stop; rm /run/moody-web")
    until("web.*blocked")
    state("blocked", ("status", 0, "web is blocked on node3: stop failed"), ("check --without node3 --services", 1))
    sh(3, "rm /run/fail-web-stop; crm_resource --cleanup")
    until("web.*Started node3")
    option("stonith-enabled", "true")


def modes():
    option("maintenance-mode", "true")
    state("maintenance", ("status", 0, r"whole cluster \(maintenance"), ("check --without node3", 1))
    option("maintenance-mode", "false")
    sh(1, "crm_attribute -N node3 -n maintenance -v true")
    state("node-maintenance", ("status", 0, r"node3 \(maintenance\)"), ("check --without node3 --services", 1))
    sh(1, "crm_attribute -N node3 -n maintenance -D")
    option("stop-all-resources", "true")
    settle()
    state("stop-all", ("status", 0, "stop-all-resources"), ("check --without node3", 1), ("leaders", 1, "nobody leads"))
    option("stop-all-resources", "false")
    settle()


def stops():
    sh(3, "kill -STOP $(pidof pacemaker-based)")
    run = cluster("exec", 3, *QUORUM, "check", "--without", ".")
    sh(3, "kill -CONT $(pidof pacemaker-based)")
    judge("hung", [f"{run.returncode}: {run.stdout}"] * (run.returncode != 2 or SILENT not in run.stdout))
    command = QUORUM
    if len(QUORUM) == 1 and os.path.isfile(QUORUM[0]) and not os.path.exists(QUORUM[0] + ".dll"):
        # The static binary may be in a private folder.
        command = ["/run/quorum-for-all"]
        cluster("exec", 3, "install", *QUORUM, *command)
    run = cluster("exec", 3, "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", *command,
                  "check", "--without", ".", "--timeout", "30s")
    judge("other user", [f"{run.returncode}: {run.stdout}{run.stderr}"] * (run.returncode != 2))

    settle()
    forecast = json.loads(quorum(1, "check --without node3 --json").stdout)["without"]["services"]
    sh(3, "kill $(pidof pacemakerd)")
    until("node3.*pending")
    settle()
    judge("forecast", [f"{one} did not come true" for one in forecast if one["to"] != sorted(
        re.findall(r"node\d", sh(1, f"crm_resource --locate -r {one['name'].replace('db', 'db-clone')}")))])
    state("pending", ("status", 0, r"node3 \(pending"))
    state("silent", ("status", 0, STOPPED), ("nodes", 0, STOPPED), ("check --without .", 2, STOPPED), ("check", 0),
          at=3)
    cluster("stop", 3)
    until("node3.*OFFLINE")
    state("left-in-order", ("status", 0, r"node3 \(left in order\)"), ("check --without node2", 1))
    sh(1, "crm_standby -N node3 -v on")
    state("off-in-standby", ("status", 0, r"node3 \(left in order, standby\)"))
    sh(1, "crm_standby -N node3 -D")
    cluster("stop", 2)
    until(r"web.*Stopped(?s:.*)lead.*Stopped")
    settle()
    state("no-quorum", ("status", 1, "Service web is stopped, and there is no quorum"))
    cluster("start", 2)
    cluster("start", 3)
    until("web.*Started node3")
    settle()


def fencings():
    create("resources", primitive("disk", on_fail="fence"))
    prefer("disk", "node3")
    until("disk.*Started node3")
    settle()
    cluster("switch", "fail=yes")
    sh(3, "touch /run/fail-disk-monitor")
    until("Failed Fencing")
    state("fencing-fails", ("status", 0, "Fencing of node3 failed", "disk has failed"),
          ("check --without node2", 1, "node3 counts as leaving"))
    cluster("switch", "reboot=no")
    # Pacemaker gives up after ten tries, until something changes.
    option("stonith-max-attempts", 1000)
    until("node3.*OFFLINE")
    settle()
    state("fenced", ("status", 0, r"node3 \(off, last fenced", r"node3 was fenced at .*, after \d+ failed tr"))
    cluster("on", 3)
    until("web.*Started node3")
    settle()
    state("fenced-and-back", ("nodes", 0, "node3 .* online .* asked by"))

    cluster("switch", "reboot=no")
    sh(3, "touch /run/fail-disk-monitor")
    until("node3.*OFFLINE")
    asker = re.search(r"asked by Pacemaker on node(\d)", quorum(1, "status").stdout)[1]
    settle()
    state("fenced-for-a-service",
          ("status", 0, "disk failed there; its monitor failed on node3 .*it can't monitor"), at=asker)
    cluster("on", 3)
    until("web.*Started node3")
    settle()
    cluster("stop", 3)
    until("node3.*OFFLINE")
    state("fenced-back-and-stopped", ("status", 0, r"node3 \(left in order\)", "node3 was fenced"))
    cluster("start", 3)
    until("web.*Started node3")
    settle()

    # The power switch waits until this script lets it go on.
    cluster("switch", "reboot=no", f"until [[ -e {STATE}/switch/go ]]; do sleep 0.2; done")
    option("stonith-timeout", "600s")
    cluster("cut", 3, "1 2")
    until("Pending Fencing")
    state("lost", ("status", 0, "Fencing of node3 is pending. Its services"))
    cluster("heal")
    until(r"Total votes: +3", command="corosync-quorumtool -s")
    until(r"(?s)node1 \(1\): online.*node2 \(2\): online.*node3 \(3\): (online|UNCLEAN \(online)")
    state("back-before-its-fencing", ("status", 0, "Fencing of node3 is pending. It is still a member"),
          ("check --without node2", 1, "node3 counts as leaving"), ("check --without node3", 0))
    (STATE / "switch/go").touch()
    until("node3.*OFFLINE")
    asker = re.search(r"asked by Pacemaker on node(\d)", quorum(1, "status").stdout)[1]
    settle()
    state("fenced-after-a-cut", ("status", 0, r"node3 was fenced .*: peer"), at=asker)
    cluster("switch", "reboot=yes")
    cluster("on", 3)
    until("web.*Started node3")
    settle()
    sh(1, "stonith_admin --cleanup --history '*'")


def other_nodes():
    cluster("remote", 5)
    create("resources", primitive("vm", remote_node="guest", remote_addr=f"{NET}.5")
           + primitive("app", "pacemaker:Dummy"))
    prefer("app", "guest", 1000)
    create("constraints", '<rsc_location id="not-guest" rsc-pattern="^(lead|db-clone|web|disk)$" node="guest" '
           'score="-INFINITY" resource-discovery="never"/>')
    until("app.*Started guest")
    settle()
    state("guest", ("nodes", 0, "guest .* online"),
          ("check --without guest --services", 0, "no vote", "app moves to node"))
    sh(1, "crm_standby -N guest -v on")
    settle()
    state("guest-in-standby", ("status", 0, r"guest \(standby\)"))


def configure(change):
    for node in (1, 2, 3):
        file = STATE / f"node{node}/disk/etc/corosync.conf"
        file.write_text(change(file.read_text()))


def configurations():
    for node in (1, 2, 3):
        sh(node, f"ip address add {SECOND_NET}.{node}/24 dev eth0")
    configure(lambda text: re.sub(r"ring0_addr: .*\.(\d)", rf"\g<0>\nring1_addr: {SECOND_NET}.\1", text))
    sh(1, "corosync-cfgtool -R")
    until("disconnected", command="sleep 3; corosync-cfgtool -s", there=False)
    sh(3, f"ip address del {SECOND_NET}.3/24 dev eth0")
    until("3:\tdisconnected", command="corosync-cfgtool -s")
    state("link-down", ("status", 0, "Link 1 to node3 is down"))
    sh(3, f"ip address add {SECOND_NET}.3/24 dev eth0")

    for node in (3, 2, 1):
        cluster("stop", node)
    configure(lambda text: re.sub(r"\n(name|ring1_addr): .*", "", text).replace("two_node: 0", "expected_votes: 4"))
    for node in (1, 2, 3):
        cluster("start", node)
    until(r"(?s)(\): online.*){3}")
    settle()
    state("no-names", ("status", 0, "expected_votes in corosync.conf says 4"), ("nodes", 0, "2 +node2"),
          ("check --without node3", 1, "without node3"))


def main():
    if not QUORUM:
        sys.exit(__doc__)
    if STATE.exists():
        sys.exit(f"{STATE} exists: name another PACEMAKER_DIR")
    # The guard removes the cluster when this process ends in any way.
    with subprocess.Popen([CLUSTER, "guard"], stdin=subprocess.PIPE, start_new_session=True):
        if (run := cluster("up", 3)).returncode:
            sys.exit(run.stderr)
        for node in (1, 2, 3):
            sh(node, "corosync-cmapctl -s uidgid.uid.65534 u8 1")
        for part in (services, modes, stops, fencings, other_nodes, configurations):
            part()
    print(f"{len(states)} states, {len(wrong)} disagreements")
    sys.exit(bool(wrong))


main()
