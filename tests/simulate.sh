#!/usr/bin/env bash
# Runs the library in a simulated cluster, on all processors. It needs neither root nor corosync, and touches no
# cluster. tests/Quorum.Managed.Simulation.Tests/README.md says more.
#
#   tests/simulate.sh FIRST COUNT [--plant FAULT]
#
# The last line is "N seeds, N faults, N violations, hash H". The exit code is 1 after a violation, and 2 if the
# arguments are wrong or the build fails.
set -euo pipefail
project=$(dirname "$0")/Quorum.Managed.Simulation.Tests

if [[ ${1-} != [0-9]* || ${2-} != [1-9]* ]]; then
    sed -n '2,8s/^# \?//p' "$0" >&2
    [[ ${1-} == -h || ${1-} == --help ]] || exit 2
    exit 0
fi

mutants=false
[[ ${3-} != --plant ]] || mutants=true
echo "Building the simulation" >&2
if ! output=$(dotnet build "$project" -c Release -v q -nologo -p:RunAnalyzers=false -p:Mutants=$mutants 2>&1); then
    echo "$output" >&2
    exit 2
fi

exec dotnet "$project/bin/Release/net11.0/Quorum.Managed.Simulation.Tests.dll" "$@"
