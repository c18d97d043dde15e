#!/usr/bin/env bash
# Builds and runs the tests. As root it first installs the Debian packages that they need, with their services disabled.
#
#   tests/run.sh                   the suite quick
#   tests/run.sh SUITE|LANE..      for example: tests/run.sh builds ci/leases
#   tests/run.sh --all             the suites for a minor or major release, one after the other, with QUORUM_CHECKS=1
#   tests/run.sh --long ..         makes the random campaigns longer, which takes hours
#
# Random input has a fixed seed. --all and --long draw a new one, and QUORUM_SEED=N repeats it.
# With QUORUM_CHECKS=1, a warning of the build, a failed installation or a missing program fails the run.
# artifacts/tests keeps LANE.log and LANE.result of each lane, even if the run is interrupted.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
[[ $(uname) == Linux ]] || {
    echo "tests: this script needs Linux. On this system, run: dotnet test tests/Quorum.Managed.Desktop.Tests" >&2
    exit 2
}
# shellcheck source=tests/runner/lanes.sh
. tests/runner/lanes.sh

names=() new_seed=$((RANDOM << 15 | RANDOM))

# Chooses a suite, unless git knows that its files are the same as in the release that the tests compare with.
add_if_changed() { # SUITE PATH..
    if git diff --quiet "$(sed -n "s/^FORMER = '\(\w*\)'.*/\1/p" tests/runner/harness.py)" -- "${@:2}" 2>/dev/null; then
        echo "tests: the suite $1 is left out, because its files have not changed since the previous release"
    else
        names+=("$1")
    fi
}

for argument; do
    case $argument in
    -h | --help)
        { sed -n '2,/^set /s/^#/#/p' tests/run.sh; echo; cat tests/runner/lanes.txt; } | sed -E 's/^# ?//'
        exit
        ;;
    --all)
        names+=(ci builds mutants faults clusters versions nodes former)
        add_if_changed old-nodes deploy/{packages.sh,needrestart,pacemaker,tmpfiles.d} '*.service' tests/rigs/nodes
        add_if_changed containers samples/Container '*Dockerfile' docs/containers.md src/Quorum.Managed.Cli/Exec \
            tests/rigs/nodes
        export QUORUM_CHECKS=1 QUORUM_SEED=${QUORUM_SEED:-$new_seed}
        ;;
    --long) export QUORUM_LONG=46 QUORUM_SEED=${QUORUM_SEED:-$new_seed} ;;
    *)
        [[ $argument && ${at_once[$argument]-}${project[$argument]-} ]] ||
            { echo "tests: '$argument' is no suite or lane. tests/run.sh --help lists them." >&2; exit 2; }
        names+=("$argument")
        ;;
    esac
done
((${#names[@]})) || names=(quick)
command -v dotnet >/dev/null || {
    echo "tests: dotnet is not in the PATH. Install the .NET SDK. If sudo hides yours, run:" >&2
    echo "    sudo env \"PATH=\$PATH\" bash tests/run.sh $*" >&2
    exit 2
}

chosen=()
for lane in "${lanes[@]}"; do
    [[ " ${names[*]} " == *" $lane "* || " ${names[*]} " == *" ${lane%/*} "* ]] || continue
    chosen+=("$lane")
    mkdir -p "$results/${lane%/*}" && : >"$results/$lane.log" && record "$lane" 'did not finish' || exit
done

[[ ! ${QUORUM_SEED-} ]] || echo "tests: the random input comes from QUORUM_SEED=$QUORUM_SEED"
trap interrupt INT TERM HUP
[[ ${CI-} != true ]] || trap 'timeout 60 dotnet build-server shutdown --vbcscompiler >/dev/null' EXIT
for suite in $(printf '%s\n' "${chosen[@]%/*}" | uniq); do
    mapfile -t part < <(printf '%s\n' "${chosen[@]}" | grep "^$suite/")
    begin_timing
    prepare "$suite" "${part[@]}" || break
    echo "The builds took $(timing)"
    begin_timing
    run_suite "$suite" "${part[@]}"
    echo "The suite $suite took $(timing): $(counts "${part[@]}")"
    [[ ! $interrupted ]] || break
done
[[ ${names[*]} != quick ]] || echo "Left out: what takes long. tests/run.sh --help lists the other suites."
report "${chosen[@]}"
