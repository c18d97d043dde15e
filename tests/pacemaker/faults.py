#!/usr/bin/python3
"""faults.py NODES FAULTS [SEED | KIND..]: faults on a real Pacemaker cluster while programs lead.

On each node a program (Quorum.Managed.TestPeer named-leader) writes a line every 20 ms while it leads. All lines go into one file.
An address (IPaddr2) is always on the leader's node: a node that Pacemaker has fenced because our resource failed there, and
not the address, was fenced by our fault. After each fault the cluster is mended. The last line of the output sums up, and the
exit code is 1 if two nodes wrote at the same time, if a token went back, if nobody led again, or if our resource had a node
fenced. Needs root, resource-agents, and what tests/pacemaker/cluster needs.

PEER is the command of the program. PACEMAKER_DIR is the cluster's directory, and must not exist. A run whose standard input
is a pipe ends with the pipe. Any other run leaves what was written in PACEMAKER_DIR.raw.

With PACEMAKER_LIBQUORUM=FILE, Pacemaker runs on the library that deploy/libquorum.sh has made. A seed gives the same faults
in the same order, so the run can be compared with one on corosync's library. After each fault, the run checks which library
each controller has mapped. It fails if that is the wrong one, or if a daemon of Pacemaker has crashed.
"""
import collections
import glob
import os
import random
import re
import shlex
import shutil
import signal
import stat
import subprocess
import sys
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
STATE = os.environ.setdefault("PACEMAKER_DIR", "/tmp/quorum-pacemaker")
PEER = os.environ.get("PEER") or shlex.join(
    ["dotnet", f"{HERE}/../Quorum.Managed.TestPeer/bin/Release/net11.0/Quorum.Managed.TestPeer.dll"])
RAW = STATE + ".raw"
ACTS = RAW + "/acts"
NET = os.environ.get("PACEMAKER_NET", "10.79.0")
PATIENCE = 90
FORGED = 5


def cluster(*arguments, check=False, limit=PATIENCE):
    """Runs a command of the cluster script, and returns its output. A node that hangs must not hang the run."""
    try:
        done = subprocess.run([HERE + "/cluster", *map(str, arguments)], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=limit, check=False)
    except subprocess.TimeoutExpired:
        return ""
    if check and done.returncode:
        sys.exit(f"cluster {arguments}: {done.stdout}")
    return done.stdout


def on(node, command, **options):
    return cluster("exec", node, "sh", "-c", command, **options)


def tail():
    """What was written last: time in ms, node, token."""
    with open(ACTS, "rb") as acts:
        acts.seek(max(0, os.path.getsize(ACTS) - 4000))
        return [line.split() for line in acts.read().decode().split("\n")[1:-1]]


def leader():
    """The node that writes now; None if none or several do."""
    now = time.time() * 1000
    nodes = {line[1] for line in tail() if now - int(line[0]) < 400}
    return int(nodes.pop()[4:]) if len(nodes) == 1 else None


def until(condition, limit=PATIENCE):
    end = time.time() + limit
    while time.time() < end:
        if condition():
            return True
        time.sleep(0.1)
    return False


def start_peer(node):
    if "named-leader billing" not in on(node, "ps -eo args"):
        # The shell opens the file for appending, for one write a line.
        on(node, f"cd /; setsid {PEER} named-leader billing {RAW}/slow >>{ACTS} 2>>{RAW}/node{node}.log </dev/null &")


def pids_of_peer(node):
    return on(node, "pgrep -f '[T]estPeer.* named-leader billing'").split()


def kill(node, name, sign):
    on(node, f"kill -{sign} $(pidof {name})")


def slow(seconds):
    with open(RAW + "/slow", "w", encoding="ascii") as file:
        file.write(str(seconds))


def pick_other(node):
    return random.choice([other for other in range(1, NODES + 1) if other != node])


def moved(node):
    """Waits until another node than this one writes."""
    return until(lambda: leader() not in (None, node))


def move(node):
    on(pick_other(node), f"crm_resource --move -r billing -N node{pick_other(node)}")
    return moved(node)


# Each fault gets the node that leads, and returns whether the lead did what it must.
def cut(node):
    cluster("cut", node, " ".join(str(k) for k in range(1, NODES + 1) if k != node))
    return until(lambda: leader() is not None and time.time() > START + 12)


def cut_slow_fencing(node):
    cluster("switch", "delay=10")
    return cut(node)


def cut_late_answer(node):
    cluster("switch", "late=8")
    return cut(node)


def cut_failing_fencing(node):
    cluster("switch", "fail=yes", "delay=2")
    cluster("cut", node, " ".join(str(k) for k in range(1, NODES + 1) if k != node))
    time.sleep(random.uniform(15, 22))
    cluster("switch", "")
    return until(lambda: leader() is not None)


def cut_short(node):
    cluster("cut", node, " ".join(str(k) for k in range(1, NODES + 1) if k != node))
    time.sleep(random.uniform(1, 9))
    cluster("heal")
    return until(lambda: leader() is not None)


def lose_sent(node):
    cluster("cut", node, " ".join(str(k) for k in range(1, NODES + 1) if k != node), "oneway")
    time.sleep(10)
    return until(lambda: leader() is not None)


def lose_received(node):
    cluster("cut", " ".join(str(k) for k in range(1, NODES + 1) if k != node), node, "oneway")
    time.sleep(10)
    return until(lambda: leader() is not None)


def power(node):
    cluster("off", node)
    return moved(node)


def power_of_all(node):
    del node
    for k in range(1, NODES + 1):
        cluster("off", k)
    for k in range(1, NODES + 1):
        cluster("on", k)
    until(online)
    mend_peers()
    return until(lambda: leader() is not None)


def corosync_killed(node):
    kill(node, "corosync", "KILL")
    return until(lambda: leader() is not None and time.time() > START + 6)


def corosync_stopped(node):
    kill(node, "corosync", "STOP")
    return moved(node)


def corosync_paused(node):
    kill(node, "corosync", "STOP")
    time.sleep(random.uniform(1, 8))
    kill(node, "corosync", "CONT")
    return until(lambda: leader() is not None)


def pacemaker_killed(node):
    kill(node, "pacemakerd", "KILL")
    time.sleep(2)
    kill(node, "pacemaker-controld", "KILL")
    if until(lambda: leader() is not None and time.time() > START + 5, 20):
        return True
    # The node was fenced and may lead again. Its program starts only here.
    mend_peers()
    return until(lambda: leader() is not None)


def pacemaker_stopped(node):
    kill(node, "pacemakerd pacemaker-controld", "STOP")
    time.sleep(5)
    kill(node, "pacemakerd pacemaker-controld", "CONT")
    return until(lambda: leader() is not None)


def orderly_stop(node):
    cluster("stop", node)
    return moved(node)


def moved_by_hand(node):
    return move(node)


def moved_slowly(node):
    slow(random.uniform(1, 6))
    return move(node)


def standby(node):
    on(node, f"crm_attribute -N node{node} -n standby -v on -l reboot")
    return moved(node)


def maintenance(node):
    """As for an upgrade: the stack of the leader is restarted, and nothing may move."""
    on(node, "crm_attribute --name maintenance-mode --update true")
    time.sleep(1)
    cluster("stop", node)
    cluster("start", node)
    until(online)
    time.sleep(2)
    on(node, "crm_attribute --name maintenance-mode --update false")
    return until(lambda: leader() is not None)


def peer_killed(node):
    for pid in pids_of_peer(node):
        on(node, f"kill -KILL {pid}")
    return move(node)


def peer_hangs(node):
    """Its work goes on for longer than the agent waits: the node is fenced."""
    slow(40)
    return move(node)


def peer_stopped(node):
    for pid in pids_of_peer(node):
        on(node, f"kill -STOP {pid}")
    return move(node)


def key_deleted(node):
    on(node, "corosync-cmapctl -d quorum_managed.leader.billing")
    return until(lambda: leader() is None, 5) and until(lambda: leader() is not None)


def key_forged(node):
    """Only a second monitor looks for it. All other faults have to go well without one."""
    operation = '<op id="billing-2" name="monitor" interval="6s" timeout="20s" role="Stopped"/>'
    edit(node, "--modify", f'<primitive id="billing"><operations>{operation}</operations></primitive>')
    settle(node)
    on(pick_other(node), f"corosync-cmapctl -s quorum_managed.leader.billing str 'version=1 token={FORGED} since=5'")
    time.sleep(12)
    edit(node, "--delete", operation)
    return until(lambda: leader() is not None)


def settle(node):
    """Waits until Pacemaker has nothing left to do."""
    cluster("settle", node)


def edit(node, action, xml):
    on(node, f"cibadmin {action} --scope resources --xml-text " + shlex.quote(xml))


def resource(ident, agent="quorum:leader", **parameters):
    provider, kind = agent.split(":")
    pairs = "".join(f'<nvpair id="{ident}-{key}" name="{key}" value="{value}"/>' for key, value in parameters.items())
    return (f'<primitive id="{ident}" class="ocf" provider="{provider}" type="{kind}">'
            f'<instance_attributes id="{ident}-a">{pairs}</instance_attributes><operations>'
            f'<op id="{ident}-1" name="monitor" interval="5s" timeout="20s"/>'
            f'<op id="{ident}-3" name="start" interval="0" timeout="20s"/>'
            f'<op id="{ident}-4" name="stop" interval="0" timeout="30s"/></operations></primitive>')


MISTAKES = {"grace": "10x", "above": "-1", "hung": "kill", "name": "two words"}


def forget(name):
    """Deletes a resource, even while it has nodes fenced again and again."""
    command = f"cibadmin --delete --scope resources --xml-text '<primitive id=\"{name}\"/>'; echo rc=$?"
    answers = (on(k, command, limit=10) for _ in range(100) for k in range(1, NODES + 1))
    next((answer for answer in answers if "rc=" in answer and "connect" not in answer), None)


def wrong_at_creation(node):
    name, value = random.choice(list(MISTAKES.items()))
    edit(node, "--create", resource("wrong.one" if random.random() < 0.3 else "wrong", **{name: value}))
    edit(node, "--create", resource("wrong-address", "heartbeat:IPaddr2", ip=NET + ".300"))
    settle(node)
    for wrong in "wrong", "wrong.one", "wrong-address":
        forget(wrong)
    return until(lambda: leader() is not None)


def wrong_by_update(node):
    """Nobody leads until it is corrected."""
    name, value = random.choice(list(MISTAKES.items()))
    on(node, f"crm_resource -r billing --set-parameter {name} --parameter-value '{value}'")
    stopped = until(lambda: leader() is None)
    settle(node)
    on(node, f"crm_resource -r billing --delete-parameter {name}")
    return stopped and until(lambda: leader() is not None)


def remote_node(node):
    """It has no corosync. It comes, the lead moves, and it is disconnected."""
    remote = f"node{NODES + 1}"
    cluster("remote", NODES + 1)
    edit(node, "--create", resource(remote, "pacemaker:remote", server=f"{NET}.{NODES + 1}"))
    settle(node)
    came = f"RemoteOnline: [ {remote} ]" in on(node, "crm_mon -1")
    led = move(leader() or node)
    edit(node, "--delete", f'<primitive id="{remote}"/>')
    settle(node)
    return came and led


def clone(node):
    """As 'pcs resource clone' and 'unclone' do it."""
    primitive = on(node, "cibadmin --query --xpath \"//primitive[@id='billing']\"")
    edit(node, "--delete", '<primitive id="billing"/>')
    edit(node, "--create", f'<clone id="billing-clone">{primitive}</clone>')
    settle(node)
    edit(node, "--delete", '<clone id="billing-clone"/>')
    edit(node, "--create", primitive)
    on(node, "crm_resource --cleanup")
    return until(lambda: leader() is not None)


def debug_start(node):
    """The leader goes on with its token."""
    token = tail()[-1][2]
    on(node, "crm_resource --force-start -r billing")
    return until(lambda: leader() == node) and tail()[-1][2] == token


def debug_start_elsewhere(node):
    """Nobody undoes it, and a cut comes later."""
    on(pick_other(node), "crm_resource --force-start -r billing")
    return cut_slow_fencing(leader() or node)


def configure(node, change):
    """Replaces the configuration as a whole, as people do with a file."""
    with open(RAW + "/configuration", "w", encoding="utf-8") as file:
        file.write(change(on(node, "cibadmin --query --scope configuration")))
    on(node, f"cibadmin --replace --scope configuration --xml-file {RAW}/configuration")


def rename(old, new):
    """The resource that leads as "billing" gets another id."""
    return lambda text: re.sub(f'<primitive id="{old}" .*?</primitive>', resource(new, name="billing"), text,
                               flags=re.S).replace(f'with-rsc="{old}"', f'with-rsc="{new}"')


def reorder(text):
    section = re.search("(?<=<resources>).*(?=</resources>)", text, re.S)[0]
    return text.replace(section, "".join(reversed(re.findall("<primitive .*?</primitive>", section, re.S))))


def two_resources(node):
    """Two have the name "billing". Somebody changes them, and a cut follows."""
    edit(node, "--create", resource("second", name="billing"))
    settle(node)
    slow(random.choice((0.1, 3)))
    change, new = random.choice((
        (reorder, "billing"), (rename("billing", "renamed"), "renamed"), (rename("second", "another"), "billing"),
        (lambda text: rename("billing", "renamed")(reorder(text)), "renamed")))
    configure(node, change)
    if random.random() < 0.7:
        on(node, "crm_resource --cleanup")
    # The change may be under way, or over.
    time.sleep(random.choice((0, 1, 3, 15)))
    # The switch takes longer than the first node's delay, so two nodes fence each other, 2 s apart. If nobody leads at
    # the cut, a busy Pacemaker starts no leader in these 2 s. Then neither node has quorum until the cut is healed.
    before = fencings()
    led = cut_slow_fencing(leader() or node) or NODES == fencings() - before == 2
    time.sleep(12)
    # Pacemaker ends on a node that hears of its own fencing after it has come back. That can happen just after mend.
    for _ in range(3):
        mend()
        for name in "second", "another":
            forget(name)
        if new != "billing":
            configure(1, rename(new, "billing"))
        if '<primitive id="billing"' in on(1, "cibadmin --query --scope resources") and stays_online():
            break
    # A node that was fenced since the last mend is online again, but has no program.
    mend_peers()
    on(1, "crm_resource --cleanup")
    # The next fault must not meet the lead on its way.
    holder = "cat /run/resource-agents/quorum-leader-billing"
    return led and until(lambda: any(" billing " in on(k, holder) for k in range(1, NODES + 1)) and leader() is not None)


def old_configuration(node):
    """It knows no token, or a low one."""
    configure(node, lambda text: re.sub(
        '<cluster_property_set id="quorum-leader.*?</cluster_property_set>', "", text, flags=re.S)
        if random.random() < 0.5 else re.sub('(name="leader-token-billing" value=)"[0-9]*"', r'\1"7"', text))
    if random.random() < 0.5:
        return move(node)
    # The monitor has to notice.
    time.sleep(15)
    return power(node)


def full(node):
    """A disk in memory is full, as long as Pacemaker bears it."""
    place = random.choice(("/dev/shm", "/run"))
    on(node, f"mount -o remount,size=$(($(df --output=used -k {place} | tail -n 1) + 4096))k {place};"
             f"cat /dev/zero >{place}/full; sleep 12; rm {place}/full; mount -o remount,size=50% {place}")
    return until(lambda: leader() is not None)


def tool_fails(node):
    """It fails for a while. The lead can move without corosync-cpgtool."""
    tool = random.choice(("corosync-cmapctl", "corosync-cpgtool"))
    on(node, f"mount --bind /bin/false /usr/sbin/{tool}")
    if tool == "corosync-cpgtool":
        went = move(node)
    else:
        time.sleep(15)
        went = until(lambda: leader() is not None) and leader() == node
    on(node, f"umount /usr/sbin/{tool}")
    return went


def grace_changed(node):
    """The program goes on."""
    token = tail()[-1][2]
    on(node, f"crm_resource -r billing --set-parameter grace --parameter-value {random.randint(9, 12)}s")
    settle(node)
    time.sleep(3)
    return until(lambda: leader() is not None) and tail()[-1][1:] == [f"node{node}", token]


def cleanup_while_moving(node):
    slow(random.uniform(1, 6))
    other = pick_other(node)
    on(other, f"crm_resource --move -r billing -N node{other}")
    end = time.time() + 8
    while time.time() < end:
        on(other, random.choice(("crm_resource --cleanup", "crm_resource --refresh", "crm_resource --refresh -r billing")))
        time.sleep(random.uniform(0, 1))
    return moved(node)


def cleanup_after_a_failed_stop(node):
    """Somebody cleans up before the node is fenced. The program goes on all the while."""
    slow(40)
    cluster("switch", "delay=8")
    other = pick_other(node)
    on(other, f"crm_resource --move -r billing -N node{other}")
    until(lambda: "billing" in on(other, "crm_mon -1 | sed -n '/Failed/,$p'"), 40)
    on(other, random.choice(("crm_resource --cleanup", "crm_resource --refresh")))
    return moved(node)


KINDS = {kind.__name__: kind for kind in (
    cut, cut_slow_fencing, cut_late_answer, cut_failing_fencing, cut_short, lose_sent, lose_received, power, power_of_all,
    corosync_killed, corosync_stopped, corosync_paused, pacemaker_killed, pacemaker_stopped, orderly_stop, moved_by_hand,
    moved_slowly, standby, maintenance, peer_killed, peer_hangs, peer_stopped, key_deleted, key_forged,
    wrong_at_creation, wrong_by_update, remote_node, clone, debug_start, debug_start_elsewhere, cleanup_while_moving,
    cleanup_after_a_failed_stop, two_resources, old_configuration, full, tool_fails, grace_changed)}

# The program does not let go, and to fence its node is what the agent promises.
HANGS = "peer_hangs", "peer_stopped", "cleanup_after_a_failed_stop"


def blamed():
    """Nodes, with the resources that failed there, and how often Pacemaker said that it fences the node for this."""
    found = collections.Counter()
    for log in glob.glob(STATE + "/node*/disk/log/pacemaker/pacemaker.log"):
        with open(log, encoding="utf-8", errors="replace") as lines:
            for line in lines:
                match = re.search(r"node (\S+) will be fenced: (\S+) failed there", line)
                if match:
                    found[match.groups()] += 1
    return found


def crashes():
    """How often a daemon of Pacemaker has ended with SIGILL, SIGABRT, SIGBUS, SIGFPE, SIGSEGV or SIGPIPE."""
    count = 0
    for log in glob.glob(STATE + "/node*/disk/log/pacemaker/pacemaker.log"):
        with open(log, encoding="utf-8", errors="replace") as lines:
            count += sum(bool(re.search(r"pacemaker-\w+\[\d+\] terminated with signal (4|6|7|8|11|13) ", line))
                         for line in lines)
    return count


def fencings():
    """How often the switch has cut a node's power."""
    if not os.path.exists(STATE + "/switch/log"):
        return 0
    with open(STATE + "/switch/log", encoding="ascii") as lines:
        return len(lines.readlines())


def has_right_library():
    """Whether the controllers that run have mapped the libquorum that was asked for, and no other."""
    maps = "".join(on(k, "grep -h libquorum /proc/$(pidof pacemaker-controld)/maps") for k in range(1, NODES + 1))
    ours = {path.startswith("/run/libquorum/") for path in re.findall(r"/\S*libquorum\.so\S*", maps)}
    return ours == {bool(os.environ.get("PACEMAKER_LIBQUORUM"))}


def by_us(new):
    """The nodes that were fenced for a resource of ours, and not for an address too."""
    addresses = {node for node, name in new if "address" in name}
    return sorted({f"{node} for {name}" for node, name in new if node not in addresses})


def online():
    """Whether all nodes see each other in Pacemaker's cluster. One in standby is there, too."""
    nodes = range(1, NODES + 1)
    views = [on(k, "crm_mon -1 2>&1", limit=10) for k in nodes]
    return all(re.search(rf"Online: .* node{k} |Node node{k}: standby$", view, re.M) for k in nodes for view in views)


def is_switching():
    """Whether the power switch still works on a request. It has a child process for each."""
    with open(STATE + "/switch/pid", encoding="ascii") as file:
        pid = file.read().split()[0]
    with open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as file:
        return bool(file.read().strip())


def stays_online():
    """A slow switch can end a node that has joined again meanwhile. A program that was started there would end too."""
    before = fencings()
    return online() and not is_switching() and fencings() == before


def mend_peers():
    for k in range(1, NODES + 1):
        start_peer(k)


def mend():
    """All nodes are online again, each has its program, and one leads."""
    if os.path.exists(RAW + "/slow"):
        os.remove(RAW + "/slow")
    cluster("switch", "")
    cluster("heal")
    for k in range(1, NODES + 1):
        cluster("on", k)
        for name in "corosync", "pacemakerd":
            kill(k, name, "CONT")
    # A node whose daemons have ended needs a new start. When nodes that were fenced meet in the middle of their start,
    # Pacemaker can also end, or leave one of them pending and start nothing.
    tries = iter(range(5))
    while not until(stays_online, 30) and next(tries, None) is not None:
        views = "".join(on(k, "crm_mon -1", limit=10) for k in range(1, NODES + 1))
        for k in range(1, NODES + 1):
            if f"Node node{k}: pending" in views or not on(k, "pidof pacemakerd").strip().isdigit():
                cluster("off", k)
                cluster("on", k)
    on(1, "crm_attribute --name maintenance-mode --update false; crm_resource --clear -r billing;"
          + "".join(f"crm_attribute -N node{k} -n standby -D -l reboot;" for k in range(1, NODES + 1))
          + "crm_resource --cleanup -r billing")
    mend_peers()
    return until(lambda: leader() is not None)


def show_state():
    """For a failure, before the cluster is mended: what each Pacemaker sees, and what each program said last."""
    for k in range(1, NODES + 1):
        print(on(k, f"crm_mon -1rf; tail -n 10 {RAW}/node{k}.log", limit=10), flush=True)


def judge(begin, end):
    """Of the lines of a time: seconds in which two wrote, the longest pause, and writes with a token that went back."""
    spans, lines, highest, back = {}, [], 0, 0
    with open(ACTS, encoding="ascii") as acts:
        for line in acts:
            at, node, token = line.split()
            at, token = int(at), int(token)
            # Pacemaker stops the real leader too when it finds a forged key, and a store refuses the forger.
            back += FORGED < token < highest
            highest = max(highest, token)
            if begin <= at <= end:
                lines.append(at)
                runs = spans.setdefault(node, [])
                if runs and at - runs[-1][1] < 500:
                    runs[-1][1] = at
                else:
                    runs.append([at, at])
    both = sum(max(0, min(x[1], y[1]) - max(x[0], y[0]))
               for a in spans for b in spans if a < b for x in spans[a] for y in spans[b])
    marks = [begin, *sorted(lines), end]
    return both / 1000, max(y - x for x, y in zip(marks, marks[1:])) / 1000, back


def main():
    global NODES, START
    NODES, faults = int(sys.argv[1]), int(sys.argv[2])
    names = [name for name in sys.argv[3:] if name in KINDS]
    seed = next((int(word) for word in sys.argv[3:] if word.isdigit()), random.randrange(10 ** 6))
    # How many numbers a fault draws depends on the timing. So the order has its own generator, and each fault a new seed.
    ordering = random.Random(seed)
    os.makedirs(RAW, exist_ok=True)
    open(ACTS, "w", encoding="ascii").close()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    of_a_test = stat.S_ISFIFO(os.fstat(0).st_mode)
    if of_a_test:
        threading.Thread(target=lambda: (sys.stdin.read(), os.kill(os.getpid(), signal.SIGTERM)), daemon=True).start()
    try:
        cluster("up", NODES, check=True, limit=300)
        # The program is told of a loss, and not of the monitor's interval. A short one keeps the run short.
        edit(1, "--create", resource("billing"))
        edit(1, "--create", resource("address", "heartbeat:IPaddr2", ip=NET + ".100"))
        on(1, "cibadmin --create --scope constraints --xml-text "
              "'<rsc_colocation id=\"together\" rsc=\"address\" with-rsc=\"billing\" score=\"INFINITY\"/>'")
        if not mend():
            sys.exit("nobody leads at the beginning")
        sums = [0, 0, 0, 0]
        done, order = 0, []
        while done < faults:
            order = order or ordering.sample(names or list(KINDS), len(names or KINDS))
            name = order.pop()
            random.seed(f"{seed} {done}")
            # The lead may move once more after a cluster was mended.
            seen = [None]
            until(lambda: seen.append(leader()) or seen[-1] is not None)
            before, switched, crashed = blamed(), fencings(), crashes()
            START = time.time()
            went = seen[-1] is not None and KINDS[name](seen[-1])
            first = time.time()
            if not went:
                show_state()
            mended = mend()
            # The pause is that of the fault alone: to mend a cluster may move the lead once more.
            both, _, back = judge(START * 1000, time.time() * 1000)
            pause = judge(START * 1000, first * 1000)[1]
            done += 1
            fenced = [] if name in HANGS else by_us(blamed() - before)
            wrong = [text for text, happened in (
                ("THE LEAD DID NOT DO WHAT IT MUST", not went), ("NOBODY LEADS", not mended),
                ("A DAEMON OF PACEMAKER CRASHED", crashes() > crashed),
                ("PACEMAKER HAS THE WRONG LIBQUORUM", not has_right_library())) if happened]
            sums = [sums[0] + both, back, sums[2] + bool(wrong), sums[3] + len(fenced)]
            print(f"{done:4} {time.strftime('%H:%M:%S')} {name:27} both {both:6.2f} s, nobody {pause:6.2f} s"
                  f", {fencings() - switched} fenced{''.join(', ' + text for text in wrong)}"
                  f"{''.join(', FENCED ' + text for text in fenced)}", flush=True)
        print(f"{done} faults, seed {seed}, {NODES} nodes: two wrote for {sums[0]:.2f} s, {sums[1]} writes with a lower "
              f"token, {sums[2]} times not as it must, {sums[3]} nodes fenced by our resource alone")
        return 1 if any(sums) else 0
    finally:
        cluster("down", limit=300)
        if of_a_test:
            shutil.rmtree(RAW)


if __name__ == "__main__":
    sys.exit(main())
