"""Runs the cases side by side, each on a cluster of its own. run.sh starts it."""
import os
import shutil
import signal
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

import builds
import container_cases
import deployment_cases
import images
import maintenance_cases
import new_node_cases
import package_cases
import recipe_cases
from cluster import REPOSITORY, Cluster, interrupted, run

LOGS = REPOSITORY / "artifacts/nodes" / os.environ["RELEASE"]


def passes(number, name, case, *words):
    if interrupted.is_set():
        return False
    began = time.monotonic()
    cluster = Cluster(f"test-{os.getpid()}-{number}")
    shutil.rmtree(LOGS / name, ignore_errors=True)
    failure = ""
    try:
        case(cluster, *words)
        for node in cluster.nodes:
            assert "ordering cycle" not in node.run("journalctl _PID=1"), f"{node} has an ordering cycle"
    except Exception:
        failure = f"{traceback.format_exc()}The journals are in {LOGS / name}\n"
        cluster.save_logs(LOGS / name)
    finally:
        cluster.machines("down")
    notes = "".join(f"    {note}\n" for note in cluster.notes)
    print(f"{'  Failed' if failure else '  Passed'} {name} ({time.monotonic() - began:.0f} s)\n{notes}{failure}",
          end="", flush=True)
    return not failure


def cases_of(module):
    for name, case in vars(module).items():
        if name.startswith("test_"):
            for words in getattr(case, "variants", [()]):
                yield "-".join([name.removeprefix("test_"), *words]), (case, *words)


def main(words):
    # Only Debian 13 has the engines.
    modules = [container_cases] if os.environ["RELEASE"] == "trixie" else []
    modules += [maintenance_cases, deployment_cases, new_node_cases, package_cases, recipe_cases]
    cases = dict(case for module in modules for case in cases_of(module))
    wanted = [word for word in words if not word.startswith("!")] or [""]
    unwanted = [word[1:] for word in words if word.startswith("!")]
    for word in wanted + unwanted:
        if not any(word in name for name in cases):
            sys.exit("\n  ".join([f"nodes: no case has '{word}' in its name. The cases are:", *cases]))
    names = [name for name in cases
             if any(word in name for word in wanted) and not any(word in name for word in unwanted)]
    if not names:
        sys.exit("nodes: these words leave no case")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: interrupted.set())
    run("tests/rigs/nodes/make-image.sh", os.environ["RELEASE"], timeout=None)
    # Before any cluster runs, because a compiler keeps all processors busy.
    builds.make_packages(with_gateway=not all(name.startswith("container") for name in names))
    if any(name.startswith("dotnet") for name in names):
        builds.make_dotnet_programs()
    if any(name.startswith("container") and "dotnet" in name for name in names):
        images.make_dotnet_images()
    with ThreadPoolExecutor(4) as pool:
        results = list(pool.map(lambda name: passes(names.index(name), name, *cases[name]), names))
    print(f"{results.count(True)} passed, {results.count(False)} failed, 0 skipped")
    return 0 if all(results) else 1


sys.exit(main(sys.argv[1:]))
