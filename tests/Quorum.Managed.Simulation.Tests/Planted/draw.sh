#!/usr/bin/env bash
# Measures what the simulation finds: draws small changes of Monitoring, Acting and Leadership at random, and runs each
# until the first of 200 seeds finds it. It works on a copy of the repository in DIRECTORY, which must not exist.
#
#   draw.sh SEED COUNT DIRECTORY    DIRECTORY/changes.txt lists the changes, and found.txt what became of each.
#                                   A COUNT of 4000 takes all changes, and one to two hours
#   draw.sh --other SEED COUNT ...  changes other things: true, false, !, is, ??, ??=, |=, &=, Min, Max, Any, All
#   draw.sh --unit DIRECTORY N...   runs the unit tests with each of these changes. 0 is no change
set -euo pipefail
# The results of the unit tests are read in English.
export DOTNET_CLI_UI_LANGUAGE=en
root=$(cd "$(dirname "$0")/../../.." && pwd)
simulation=tests/Quorum.Managed.Simulation.Tests
program=$simulation/bin/Release/net11.0/Quorum.Managed.Simulation.Tests.dll

build() { # PROJECT
    local output
    if ! output=$(dotnet build "$1" -c Release -v q -nologo -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false 2>&1)
    then
        echo "$output" >&2
        exit 2
    fi
}

# Leaves out the long tests of the simulator, the transports and the samples.
run_unit_tests() { # CHANGE PROJECT...
    local filter='TestCategory!=Rare' name project result=passes
    for name in Explanation .LoadTests Hostile RealDaemon Soak Story Fence Sample Native RandomClient; do
        filter+="&FullyQualifiedName!~$name"
    done
    for project in "${@:2}"; do
        if ! DRAWN_CHANGE=$1 dotnet test "tests/$project/bin/Release/net11.0/$project.dll" --filter "$filter" \
            --blame-hang-timeout 90s --blame-hang-dump-type none -- NUnit.StopOnError=true >"unit-$1.log" 2>&1; then
            result="fails: $(grep -m 1 -E '^ +Failed |aborted' "unit-$1.log" || true)"
            break
        fi
    done
    printf '%s\t%s\n' "$1" "$result"
}

kinds=usual
if [[ ${1-} == --other ]]; then
    kinds=other
    shift
fi

if [[ ${1-} == --unit && $# -ge 3 ]]; then
    cd "$2"
    projects=(Quorum.Managed.Tests Quorum.Managed.Testing.Tests Quorum.Managed.Hosting.Tests)
    for project in "${projects[@]}"; do
        build "tests/$project"
    done
    # The tests mostly wait.
    export -f run_unit_tests
    printf '%s\n' "${@:3}" | xargs -P 3 -I '{}' bash -c 'run_unit_tests "$@"' _ '{}' "${projects[@]}" | tee -a unit.txt
elif [[ $# == 3 && $1 == [0-9]* && $2 == [1-9]* ]]; then
    mkdir "$3"
    copy=$(cd "$3" && pwd)
    git -C "$root" ls-files -z | tar -C "$root" --null -T - -c | tar -C "$copy" -x
    build "$root/$simulation"
    dotnet "$root/$program" --draw "$1" "$2" "$copy/src" "$kinds" >"$copy/changes.txt"
    cd "$copy"
    build "$simulation"
    dotnet "$program" --drawn "$2" | tee found.txt
else
    sed -n '2,8s/^# \?//p' "$0" >&2
    exit 2
fi
