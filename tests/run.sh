#!/usr/bin/env bash
# Runs the tests of every project, several at a time, because tests on real clusters mostly wait. Installs Debian's
# corosync first where it is missing and this user may install it. Without corosync the tests that need it are skipped
# with a reason. Prints a line for each lane, then each test that failed or was skipped. artifacts/tests keeps the whole
# output of each lane.
#
#   tests/run.sh [--all] [--long] [LANE.. | extra arguments of dotnet test]
#
# Without arguments it shows in some minutes that the product works: most unit tests, and connections, the monitor and
# the command on real clusters. With CI=true all but the rare tests run, and what cannot run fails.
#
# --all also runs the rare tests, and other releases of corosync. --long makes the random campaigns longer, for some
# hours. Extra arguments, which begin with a dash, make the projects run one after the other.
#
# A lane is PROJECT[/CATEGORY][@SETTING].., for example Interop/Leases@trixie. The tests name their categories
# themselves (tests/Lane.cs), so this script has only the order. tests/README.md lists the settings.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
# nohup and & start a process with some signals ignored. Tests send these signals, so set them to the default.
if [[ -z ${QUORUM_SIGNALS:-} ]] && env --default-signal true 2>/dev/null; then
    QUORUM_SIGNALS=default exec env --default-signal bash tests/run.sh "$@"
fi
mode=quick
(($# == 0)) || mode=full
[[ ${CI-} != true ]] || mode=ci
while [[ ${1-} == --all || ${1-} == --long ]]; do
    if [[ $1 == --all ]]; then mode=all; else export QUORUM_LONG=46; fi
    shift
done
# shellcheck source=tests/lanes.sh
. tests/lanes.sh

# A project without a category stands for its tests that are in none of its other lanes with the same settings. So a
# new test runs without being named. A word in lower case is a command, for which the lanes after it wait.
solution=Quorum.Managed.sln
if [[ $mode == quick ]]; then
    solution=tests/Quick.slnf
    order=(Interop Testing)
    add_other_projects $solution
elif [[ ${1-} == [A-Z]* ]]; then
    order=("$@")
    set --
elif (($#)); then
    order=()
    add_other_projects $solution
else
    # The longest lanes begin, and short ones that keep the processors busy fill the end.
    order=(make_command Interop/{Leaders,Scenarios,Leases,Patient} Interop Architecture Cli/Slow Interop/StaticBinary)
    [[ $mode == full ]] || order+=(Interop/Forecasts@trixie-pacemaker)
    [[ $mode != all ]] || order+=(make_gateway Architecture/{NativeAot,Site} {Cli,Gateway}/Dotnet@dotnet)
    order+=(Interop/{Forecasts,Votes,Gateways,Commands,Libquorum} Testing Gateway Ipc Cli)
    [[ $mode == full ]] || order+=(Interop/Sockets@socket)
    add_other_projects $solution
    [[ $mode != all ]] || order+=(
        Interop/{Leases,Patient,Votes}@{trixie,bullseye,sid} Interop/Leaders@{trixie,sid}
        Interop/Pacemaker3@trixie-pacemaker Interop/Rare{,@socket} Interop/MoreSockets@socket
        Interop{,/Commands,/Scenarios,/StaticBinary}@{trixie,bullseye,sid}
        Interop/{MoreSockets,Sockets}@{trixie,bullseye,sid}@socket
        Interop/Arm64@bookworm-arm64 make_arm64_command Interop/Arm64@bookworm-arm64@arm64-binary{,@socket}
        try_benchmarks
    )
    order+=(wait Interop/Quiet)
    [[ $mode != all ]] || order+=(Interop/Quiet@socket wait Interop/Quiet@{trixie,bullseye,sid})
fi

build $solution
run_in_order "$@"
report
