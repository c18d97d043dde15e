#!/usr/bin/env bash
# Measures this library beside libquorum, on real daemons in private namespaces. Writes
# artifacts/benchmarks/RESULTS.md and the figures of each pair. docs/benchmarks.md says what they mean.
# Needs root, corosync and its libraries (tests/run.sh installs them), and a machine that does nothing else.
# Never run it on a node of a cluster: it keeps all processors busy, and starts daemons with real-time priority.
#
#   benchmarks/run.sh [--quick] [--only TEXT] [--out DIRECTORY]   some 19 minutes; --quick: fewer pairs
#   benchmarks/run.sh --page [--only TEXT]                        renews the pages' tables whose rows it has measured
#   benchmarks/run.sh build                                       only builds what the whole run needs
#   benchmarks/run.sh micro [arguments of BenchmarkDotNet]        the micro-benchmarks
#   benchmarks/run.sh dry                                         everything once, to see that it still works; the
#                                                                 figures have no meaning
#
# TEXT is a part of the measures' names, or several parts with commas between them.
# DOTNET_BENCHMARKS_NO_BUILD=1 uses the last build. QUORUM_COMMAND names a quorum command to measure instead of the one
# built here. The statically linked command and libquorum.so.5 need clang and lld, and are left out without them.
set -euo pipefail
cd "$(dirname "$0")/.."
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

if [[ -z ${DOTNET_BENCHMARKS_NO_BUILD-} ]]; then
    # No build servers and nodes may stay behind: they would take processor time during the measurement.
    export MSBUILDDISABLENODEREUSE=1 UseSharedCompilation=false RunAnalyzers=false
    for project in benchmarks/Quorum.Managed.Benchmarks src/Quorum.Managed.Cli; do
        dotnet build "$project" -c Release -v quiet
    done
    if [[ ${1-} != micro && ($* != *--only* || $* == *first*) ]]; then
        benchmarks/first/build.sh
    fi
    if [[ ${1-} != micro ]] && hash clang ld.lld 2>/dev/null; then
        if [[ $* != *--only* || $* == *libquorum* ]]; then
            deploy/libquorum.sh artifacts/libquorum
            clang -O2 -o artifacts/libquorum-measure benchmarks/libquorum/measure.c -lquorum -pthread
        fi
        if [[ $* != *--only* || $* == *start-up* || $* == *exec* ]]; then
            deploy/build.sh artifacts/static
        fi
    fi
fi

benchmarks=(dotnet benchmarks/Quorum.Managed.Benchmarks/bin/Release/net11.0/Quorum.Managed.Benchmarks.dll)
case ${1-} in
build) ;;
micro | dry) exec "${benchmarks[@]}" "$@" ;;
*) exec "${benchmarks[@]}" paired "$@" ;;
esac
