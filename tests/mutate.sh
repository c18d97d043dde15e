#!/usr/bin/env bash
# Changes sources in small ways, one at a time, and lists the changes that no test notices (Stryker.NET, in a clone of
# the last commit).
#
#   tests/mutate.sh protocol|requests|monitoring [arguments of dotnet-stryker]
#
# artifacts/mutation/SUBJECT gets the report. tests/README.md has the last figures.
set -euo pipefail -f
cd "$(dirname "$0")/.."
# The names are patterns of the tests' folder (set -f).
# Each: the project, the sources that are changed, and tests that are left out. Those take long, or take all threads of
# the pool, so that the tool has none.
case ${1-} in
protocol) project=Quorum.Managed.Protocol mutate='"**/*.cs"' without=(FuzzTests.cs) ;;
requests)
    project=Quorum.Managed.Ipc mutate='"**/Requests/*.cs"'
    without=(Hostile*.cs Foreign*.cs Handshake*.cs Setup*.cs Socket*.cs Ring*.cs User*.cs LastWords*.cs Event*.cs
        PollHandle*.cs Unannounced*.cs IpcAddress*.cs RequestParallel*.cs)
    ;;
monitoring)
    project=Quorum.Managed
    mutate='"**/Monitoring/QuorumEvaluator.cs", "**/Monitoring/Assurance/*.cs", "**/Monitoring/Snapshots/*.cs"'
    without=(Allocation Monitoring/MonitorUserCodeTests.cs ServiceConnections Connections/QuorumConnection*Tests.cs)
    ;;
*) sed -n '2,7p' "$0" >&2; exit 2 ;;
esac
subject=$1
shift

tool=artifacts/stryker
[[ -x $tool/dotnet-stryker ]] || dotnet tool install dotnet-stryker --version 5.1.0 --tool-path $tool
tool=$PWD/$tool/dotnet-stryker
report=$PWD/artifacts/mutation/$subject
mkdir -p "$report"
clone=$(mktemp -d)
# Tests that stand still are killed, and leave the files of connections that they played.
clean() {
    local entry pid
    set +f
    rm -rf "$clone"
    for entry in /dev/shm/qb-*-*-*; do
        pid=${entry#/dev/shm/qb-} pid=${pid%%-*}
        [[ $entry != /dev/shm/qb-"$pid-$pid"-* || -d /proc/$pid ]] || rm -rf "$entry"
    done
}
trap clean EXIT
git clone --quiet . "$clone"
cd "$clone/tests/$project.Tests"
set +f
# shellcheck disable=SC2068
rm -rf ${without[@]}
# Many changes make a test stand still until its time limit, so more run at a time than there are processors. The
# limit is long, because they hold each other up. Each change prints a letter (dots).
cat >stryker-config.json <<CONFIG
{
  "stryker-config": {
    "project": "$project.csproj",
    "configuration": "Release",
    "mutate": [$mutate],
    "ignore-mutations": ["string"],
    "reporters": ["json", "cleartext", "dots"],
    "additional-timeout": 20000,
    "concurrency": 6
  }
}
CONFIG
# Stryker is built for an older .NET.
DOTNET_ROLL_FORWARD=Major "$tool" --output "$report" "$@"
