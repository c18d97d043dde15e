#!/usr/bin/env python3
"""forecasts.py short|all|NAME[,NAME] QUORUM...

Holds the forecast of 'QUORUM check --without' against what then happens. For each configuration it asks, stops the
node, and compares the forecast with what the resource agent was told to do. The exit code is 1 if they disagree.

It uses the cluster of three nodes in PACEMAKER_DIR, and replaces its configuration: run 'tests/pacemaker/cluster up 3'
first. PacemakerForecastTests does that. 'short' takes three configurations, and 'all' takes some ten minutes.
"""
import json
import os
import re
import subprocess
import sys
import time
import xml.etree.ElementTree as ET
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

CLUSTER = str(Path(__file__).with_name("cluster"))
STATE = Path(os.environ.get("PACEMAKER_DIR", "/tmp/quorum-pacemaker"))
NET = os.environ.get("PACEMAKER_NET", "10.79.0")
LOG = STATE / "actions"
QUORUM = sys.argv[2:]
SHORT = ("all-kinds", "needs-three-clones", "health-red")

# It writes each action into a file that all nodes share. That file is the truth, not Pacemaker's opinion.
AGENT = f"""#!/bin/sh
name=${{OCF_RESOURCE_INSTANCE%:*}}
state=/run/noted-$name
score() {{ [ "$name" != db ] || crm_attribute -l reboot -n "master-$name" "$@"; }}
case $1 in
meta-data) echo '<resource-agent name="noted"><version>1.1</version><parameters/><actions/></resource-agent>'; exit ;;
monitor) [ -e "$state" ] || exit 7; read -r code <"$state"; exit "$code" ;;
start | demote | migrate_from) echo 0 >"$state"; score -v 5 ;;
promote) echo 8 >"$state"; score -v 10 ;;
stop | migrate_to) rm -f "$state"; score -D ;;
*) exit 3 ;;
esac
echo "$name $OCF_RESKEY_CRM_meta_on_node $1" >>{LOG}
"""

# For each service, the nodes that it runs on, and whether it is promoted there.
Places = dict[str, dict[str, bool]]


@dataclass(frozen=True)
class Case:
    """resources, constraints: XML without ids. attributes: 'NODE NAME=VALUE'. leaves: the node that is stopped."""
    resources: str
    constraints: str = ""
    options: str = ""
    attributes: tuple[str, ...] = ()
    leaves: str = "node3"


def pairs(tag: str, words: str) -> str:
    inner = "".join('<nvpair name="{}" value="{}"/>'.format(*word.split("=")) for word in words.split())
    return f"<{tag}>{inner}</{tag}>" if inner else ""


def service(name: str, meta: str = "", needs: str = "") -> str:
    return (f'<primitive id="{name}" class="ocf" provider="quorum" type="noted">'
            f'{pairs("meta_attributes", meta)}{pairs("utilization", needs)}</primitive>')


def group(name: str, *members: str) -> str:
    return f'<group id="{name}">{"".join(map(service, members))}</group>'


def clone(name: str, meta: str = "", inner: str = "") -> str:
    return f'<clone id="{name}-clone">{pairs("meta_attributes", meta)}{inner or service(name)}</clone>'


def at(name: str, node: str, score: str = "1000", more: str = "") -> str:
    return f'<rsc_location rsc="{name}" node="{node}" score="{score}" {more}/>'


def ban(name: str, *nodes: str, more: str = "") -> str:
    return "".join(at(name, node, "-INFINITY", more) for node in nodes)


def order(first: str, then: str, more: str = "") -> str:
    return f'<rsc_order first="{first}" then="{then}" {more}/>'


def beside(name: str, other: str, score: str = "INFINITY", more: str = "") -> str:
    return f'<rsc_colocation rsc="{name}" with-rsc="{other}" score="{score}" {more}/>'


PROMOTED = 'role="Promoted"'
WEB, WEB_ON_3 = service("web"), at("web", "node3")
DB, DB_ON_3 = clone("db", "promotable=true"), at("db-clone", "node3", more=PROMOTED)
OTHER, OTHER_ON_1 = service("other"), at("other", "node1")
REMOTE = ('<primitive id="node4" class="ocf" provider="pacemaker" type="remote">'
          f'{pairs("instance_attributes", f"server={NET}.4")}'
          '<operations><op name="monitor" interval="30s"/></operations></primitive>')
CASES = {
    "all-kinds": Case(
        WEB + DB + OTHER + clone("ping") + group("mail", "disk", "smtp") + service("pinned"),
        WEB_ON_3 + DB_ON_3 + OTHER_ON_1 + order("web", "other") + at("mail", "node3")
        + ban("pinned", "node1", "node2")),
    "one": Case(WEB, WEB_ON_3),
    "elsewhere": Case(OTHER, OTHER_ON_1),
    "group": Case(group("mail", "disk", "address", "smtp"), at("mail", "node3")),
    "group-with-a-banned-member": Case(
        group("mail", "disk", "smtp") + OTHER, at("mail", "node3") + ban("smtp", "node1", "node2") + OTHER_ON_1),
    "clone": Case(clone("ping")),
    "clone-of-two": Case(clone("ping", "clone-max=2"), at("ping-clone", "node3") + at("ping-clone", "node1")),
    "cloned-group": Case(clone("base", inner=group("base", "lock", "disk"))),
    "needs-three-clones": Case(
        clone("store", "clone-min=3") + WEB, at("web", "node2") + order("store-clone", "web")),
    "clone-after-a-service": Case(WEB + clone("ping"), WEB_ON_3 + order("web", "ping-clone")),
    "promoted": Case(DB, DB_ON_3),
    "unpromoted": Case(DB, at("db-clone", "node1", more=PROMOTED)),
    "promoted-nowhere": Case(DB, DB_ON_3 + ban("db-clone", "node1", "node2", more=PROMOTED)),
    "beside-the-promoted": Case(
        DB + WEB, DB_ON_3 + beside("web", "db-clone", more='with-rsc-role="Promoted"')
        + order("db-clone", "web", 'first-action="promote" then-action="start"')),
    "promoted-after-a-service": Case(
        DB + WEB, WEB_ON_3 + at("db-clone", "node1", more=PROMOTED)
        + order("web", "db-clone", 'first-action="start" then-action="promote"')),
    "order": Case(WEB + OTHER, WEB_ON_3 + OTHER_ON_1 + order("web", "other")),
    "optional-order": Case(WEB + OTHER, WEB_ON_3 + OTHER_ON_1 + order("web", "other", 'kind="Optional"')),
    "order-after-a-stranded": Case(
        WEB + OTHER + clone("ping"), ban("web", "node1", "node2") + OTHER_ON_1 + order("web", "other")),
    "colocation": Case(WEB + OTHER, WEB_ON_3 + beside("other", "web")),
    "kept-apart": Case(
        WEB + OTHER, at("web", "node3", "INFINITY") + ban("web", "node2") + OTHER_ON_1
        + beside("other", "web", "-INFINITY")),
    "starts-instead": Case(
        WEB + OTHER, ban("web", "node1", "node2")
        + '<rsc_colocation rsc="other" with-rsc="web" score="-INFINITY" node-attribute="site"/>',
        attributes=("node1 site=a", "node2 site=a", "node3 site=a")),
    "ban": Case(WEB + OTHER, ban("web", "node1", "node2") + OTHER_ON_1),
    "live-migration": Case(service("web", "allow-migrate=true"), WEB_ON_3),
    "opt-in": Case(WEB, WEB_ON_3 + at("switch", "node1"), "symmetric-cluster=false"),
    "no-capacity": Case(
        service("web", needs="cpu=2"), options="placement-strategy=utilization", attributes=("node3 cpu=2",)),
    "shutdown-lock": Case(WEB + OTHER, WEB_ON_3 + OTHER_ON_1, "shutdown-lock=true"),
    "standby-of-one": Case(WEB, WEB_ON_3, attributes=("node1 standby=on",)),
    "standby-of-both": Case(WEB, attributes=("node1 standby=on", "node2 standby=on")),
    "health-red": Case(
        WEB, options="node-health-strategy=migrate-on-red", attributes=("node1 #health-a=red", "node2 standby=on")),
    "health-yellow": Case(
        WEB, options="node-health-strategy=only-green", attributes=("node1 #health-a=yellow", "node2 standby=on")),
    "health-yellow-is-harmless": Case(
        WEB, WEB_ON_3, "node-health-strategy=migrate-on-red", ("node1 #health-a=yellow", "node2 standby=on")),
    "health-score": Case(
        WEB, options="node-health-strategy=progressive node-health-yellow=-10",
        attributes=("node1 #health-a=yellow", "node2 standby=on")),
    "connection-of-a-remote": Case(REMOTE + WEB, at("node4", "node3") + at("web", "node4")),
    "remote": Case(REMOTE + WEB + OTHER, at("web", "node4") + OTHER_ON_1 + order("web", "other"), leaves="node4"),
}


def cluster(*words: str, text: str | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run([CLUSTER, *words], input=text, text=True, capture_output=True, check=False)


def must(*words: str, text: str | None = None) -> str:
    if (run := cluster(*words, text=text)).returncode:
        sys.exit(f"{' '.join(words)}: {run.stdout}{run.stderr}")
    return run.stdout


def until(what: str, is_so: Callable[[], object]) -> None:
    end = time.monotonic() + 240
    while not is_so():
        if time.monotonic() > end:
            sys.exit(f"never came to {what}:\n{cluster('exec', '1', 'crm_mon', '-1rf').stdout}")
        time.sleep(0.5)


def settle(node: str, is_online: bool) -> None:
    """Waits until the node is online or not, and Pacemaker has nothing left to do."""
    def is_idle() -> bool:
        done = LOG.read_text()
        plan = cluster("exec", "1", "crm_simulate", "--live-check", "--run", "--output-as=xml").stdout
        planned = [one for one in re.findall(r"<rsc_action .*", plan) if 'blocked="true"' not in one]
        seen = re.search(rf'<node name="{node}" id="\w+" online="(\w+)".* pending="false" unclean="false"', plan)
        boss = re.search(r'<node name="(\w+)".* is_dc="true"', plan)
        if not seen or not boss or (seen[1] == "true") != is_online or planned:
            return False
        state = cluster("exec", "1", "crmadmin", "--status", boss[1])
        return "S_IDLE" in state.stdout + state.stderr and done == LOG.read_text()

    until(f"rest with {node} {'online' if is_online else 'offline'}", lambda: is_idle() and is_idle())


def configure(base: str, case: Case) -> None:
    root = ET.fromstring(base)

    def add(path: str, xml: str) -> None:
        root.findall(path)[0].extend(ET.fromstring(f"<all>{xml}</all>"))

    add("resources", case.resources)
    add("constraints", case.constraints)
    for node, pair in map(str.split, case.attributes):
        add(f"nodes/node[@uname='{node}']", pairs("utilization" if "cpu" in pair else "instance_attributes", pair))
    for number, element in enumerate(root.findall("*//*")):
        if element.tag != "operations":
            element.attrib.setdefault("id", f"e{number}")
    must("exec", "1", "cibadmin", "--replace", "--scope", "configuration", "--xml-pipe",
         text=ET.tostring(root, encoding="unicode"))
    # The controllers of Pacemaker 2.1.5 do not notice options that come with a replaced configuration.
    for option, value in (word.split("=") for word in case.options.split()):
        must("exec", "1", "crm_attribute", "--name", option, "--update", value)


def actions() -> list[list[str]]:
    return [line.split() for line in LOG.read_text().splitlines()]


def places() -> Places:
    found: Places = {}
    for name, node, action in actions():
        if action in ("stop", "migrate_to"):
            found.setdefault(name, {}).pop(node, None)
        else:
            found.setdefault(name, {})[node] = action == "promote"
    return found


def disagreements(forecast: list[dict], before: Places, after: Places, done: list[list[str]]) -> Iterator[str]:
    # The connection to the remote node has Pacemaker's own agent, which writes nothing into the file.
    told = {one["name"]: one for one in forecast if one["name"] != "node4"}
    for name in sorted(told.keys() | after.keys()):
        old, new = before.get(name, {}), after.get(name, {})
        promoted = [node for node in sorted(new) if new[node]]
        restarted = [node for node in sorted(old.keys() & new.keys()) if [name, node, "stop"] in done]
        again = [node for node in promoted if [name, node, "demote"] in done and node not in restarted]
        truth = None if old == new and not restarted and not again else {
            "to": sorted(new),
            "stranded": not new or (any(old.values()) and not promoted),
            "promoted": [node for node in promoted if not old.get(node)],
            "restarted": restarted,
            "again": again,
        }
        said = None if name not in told else {
            "to": told[name]["to"],
            "stranded": told[name]["stranded"],
            **{key: re.findall(r"node\d", "".join(re.findall(rf"{words} on ((?:node\d,? ?)+)", told[name]["text"])))
               for key, words in (("promoted", "is promoted"), ("restarted", "is restarted"), ("again", "again"))},
        }
        if said != truth:
            yield f"{name}: the forecast was {said}, and what happened is {truth}"


def play(base: str, name: str, case: Case) -> list[str]:
    number = case.leaves[-1]
    if "remote" in name:
        must("remote", "4")
    configure(base, case)
    settle("node4" if "remote" in name else "node3", is_online=True)
    before, count = places(), len(actions())
    ask = ("exec", "1", *QUORUM, "check", "--without", case.leaves, "--timeout", "120s")
    plain, strict = cluster(*ask), cluster(*ask, "--services", "--json")
    print(f"== {name}: {plain.returncode}, with --services {strict.returncode}\n{plain.stdout}{plain.stderr}", end="")
    if number == "4":
        must("exec", "1", "crm_resource", "--resource", "node4", "--meta", "-p", "target-role", "-v", "Stopped")
    else:
        must("stop", number)
    settle(case.leaves, is_online=False)
    after = places()

    # If no node takes services, the answer has no list.
    answer = json.loads(strict.stdout)["without"]
    is_idle = not any(after.values())
    found = [] if is_idle and "services" not in answer else list(
        disagreements(answer.get("services", []), before, after, actions()[count:]))
    is_lost = any(old and (not after[one] or any(old.values()) > any(after[one].values()))
                  for one, old in before.items())
    if (plain.returncode, strict.returncode) != (is_idle, is_lost):
        found.append(f"the exit codes should be {is_idle:d} and {is_lost:d}")
    if not any(before.values()):
        found.append("nothing ran, so this case shows nothing")
    for text in found:
        print(f"WRONG in {name}: {text}")
    sys.stdout.flush()

    # A remote node can leave the configuration only when nothing runs on it.
    if "remote" in name and number != "4":
        configure(base, Case(REMOTE))
        settle("node4", is_online=True)
    configure(base, Case(""))
    must(*(("off", "4") if number == "4" else ("start", number)))
    settle("node3", is_online=True)
    return found


def main() -> None:
    if not QUORUM:
        sys.exit(__doc__)
    names = {"short": SHORT, "all": tuple(CASES)}.get(sys.argv[1]) or sys.argv[1].split(",")
    if unknown := [name for name in names if name not in CASES]:
        sys.exit(f"there is no configuration {unknown[0]}. There are {', '.join(CASES)}.")
    base = must("exec", "1", "cibadmin", "--query", "--scope", "configuration")
    LOG.write_text("")
    (STATE / "ocf/quorum/noted").write_text(AGENT)
    (STATE / "ocf/quorum/noted").chmod(0o755)
    print(must("exec", "1", "crm_mon", "--version").splitlines()[0])
    wrong = [name for name in names if play(base, name, CASES[name])]
    print(f"{len(names)} configurations, {len(wrong)} wrong")
    sys.exit(bool(wrong))


main()
