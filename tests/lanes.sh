# shellcheck shell=bash
# How tests/run.sh builds, runs its lanes and reports. That script sets "mode" (quick, full, ci or all) and "order".
declare mode order

# Tests on clusters mostly wait, and --all has many of them. More lanes only make each cluster live longer, and its
# daemons use processor time all the while.
AT_ONCE=9
[[ $mode != all ]] || AT_ONCE=14
# Most processes end before it would pay to compile their methods a second time. Measured: a seventh less processor
# time.
export DOTNET_TieredPGO=0
# Hundreds of processes start and share the processors. These settings make a start cheaper, and keep idle threads from
# spinning.
export DOTNET_EnableWriteXorExecute=0 DOTNET_EnableDiagnostics=0 DOTNET_gcServer=0
export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
# One compiler serves this build and those of the tests, because each new one takes seconds to start.
export UseSharedCompilation=true
# Also test the semaphores of a newer musl than this machine's.
[[ $mode != ci && $mode != all ]] || export MUSL_BIT_CC=${MUSL_BIT_CC-$PWD/tests/versions/musl-cc.sh}
[[ $mode == all ]] || export QUORUM_TEST_ONE_PLATFORM=1
# What "time" prints: the seconds of processors that a command and what it waited for have used.
TIMEFORMAT='%0U %0S'

# Each lane leaves NAME.counts here, and NAME.details if a test failed or was skipped.
results=$(mktemp -d)
clean_up() {
    rm -rf "$results"
    [[ ${CI-} != true ]] || timeout 60 dotnet build-server shutdown --vbcscompiler >/dev/null
}
trap clean_up EXIT
mkdir -p artifacts/tests

# ---------------------------------------------------------------- building

# Builds the solution. Meanwhile apt installs what is missing, and then the static binary is compiled if the order has it.
build() { # SOLUTION
    # The analyzers take more than half of the compiler's time.
    local analyzers=false
    [[ $mode != ci && $mode != all ]] || analyzers=true
    # The compiler collects its garbage less often with these settings, and keeps them for the builds of the tests.
    # .ci/run sets QUORUM_RESTORED.
    (
        export DOTNET_gcConcurrent=0 DOTNET_GCgen0size=0x8000000
        trap wait EXIT
        {
            tests/install-packages.sh "$mode"
            [[ " ${order[*]} " != *' make_command '* ]] || make_command
        } &
        dotnet build "$1" -c Release -v quiet -nologo -p:RunAnalyzers=$analyzers ${QUORUM_RESTORED:+--no-restore}
    ) || { echo "0 passed, 1 failed, 0 skipped"; exit 1; }
    export DOTNET_TC_CallCountingDelayMs=3000
}

# The static binary, made once for all lanes. It is also the command that the tests start, because it takes a quarter of
# the processor time of the command on .NET. Without its compiler the tests start the command on .NET, and the tests of
# the binary itself are ignored with the reason.
make_command() {
    command -v clang >/dev/null && command -v ld.lld >/dev/null || return 0
    # The build of the solution runs the analyzers.
    if [[ -e $results/static ]] || RunAnalyzers=false deploy/build.sh artifacts/static >artifacts/tests/static.log 2>&1
    then
        touch "$results/static"
        export QUORUM_TEST_STATIC=built QUORUM_TEST_COMMAND=$PWD/artifacts/static/quorum
    fi
}

# Made for a test of its script. It is then also the gateway that the tests start, because it takes a third of the
# processor time of the gateway on .NET. To make it for that alone would take more than it saves.
make_gateway() {
    [[ -z ${QUORUM_TEST_GATEWAY-} ]] || return 0
    if RunAnalyzers=false deploy/build-gateway.sh artifacts/gateway >artifacts/tests/gateway.log 2>&1; then
        export QUORUM_TEST_GATEWAY=$PWD/artifacts/gateway/quorum-gateway
    fi
}

make_arm64_command() {
    RunAnalyzers=false deploy/build.sh artifacts/static-arm64 linux-arm64 >artifacts/tests/static-arm64.log 2>&1 ||
        fail static-arm64 "see artifacts/tests/static-arm64.log"
}

# Every benchmark once.
try_benchmarks() {
    benchmarks/dry.sh </dev/null >artifacts/tests/benchmarks.log 2>&1 ||
        fail benchmarks "see artifacts/tests/benchmarks.log"
}

# ---------------------------------------------------------------- lanes

# Adds the test projects of a solution that the order does not have yet. Quorum.Managed.Tests is called Library.
add_other_projects() { # SOLUTION
    local project
    while read -r project; do
        [[ " ${order[*]} " == *" ${project:=Library} "* ]] || order+=("$project")
    done < <(sed -nE 's/.*Quorum\.Managed\.((\w+)\.)?Tests\.csproj.*/\2/p' "$1")
}

# With arguments of dotnet test, the lanes run one after the other.
run_in_order() { # [arguments of dotnet test]
    local entry file before
    before=$(election_files)
    for entry in "${order[@]}"; do
        if [[ $entry == [a-z]* ]]; then
            "$entry"
        elif (($#)); then
            (run_lane "$entry" "$@")
        else
            while (($(jobs -rp | wc -l) >= AT_ONCE)); do wait -n; done
            run_lane "$entry" &
        fi
    done
    wait
    for file in $(election_files | grep -vxF "$before"); do fail elections "a test left $file behind"; done
}

# An election keeps its last fencing token in such a file. A test gives its election a name that no real one has, and
# deletes the file. So a new file shows a test that might write into the file of a real election.
election_files() { compgen -G '/dev/shm/quorum_managed.election.*'; }

# Prints the filter that selects the tests of a lane. It is empty if the lane has all tests of its project.
filter_of() { # LANE
    local tests=${1%%@*} other conditions=()
    local settings=${1#"$tests"}
    if [[ $tests == */* ]]; then
        conditions+=("Category=${tests#*/}")
        # A rare test that names another lane runs there.
        [[ $tests != */Rare ]] || for other in "${order[@]}"; do
            [[ $other == "$tests" || ! $other =~ ^"${tests%/*}"/([^@]+)$ ]] ||
                conditions+=("Category!=${BASH_REMATCH[1]}")
        done
    else
        for other in "${order[@]}"; do
            [[ ! $other =~ ^"$tests"/([^@]+)"$settings"$ ]] || conditions+=("Category!=${BASH_REMATCH[1]}")
        done
    fi
    [[ $mode != quick ]] || conditions+=('(Category=Quick|Category!=Slow)')
    [[ $mode == all || $tests == */Rare ]] || conditions+=('Category!=Rare')
    [[ ! $settings =~ @(bullseye|trixie|sid)(@|$) ]] || conditions+=('Category!=NotWithOtherReleases')
    [[ $settings != *@bullseye* ]] || conditions+=('Category!=NotWithBullseye')
    [[ $settings != *@arm64-binary* ]] || conditions+=('Category!=NotWithArm64Binary')
    local IFS='&'
    echo "${conditions[*]}"
}

# Changes the environment, so it runs in a subshell.
run_lane() { # LANE [arguments of dotnet test]
    local name=${1//\//-} project=Quorum.Managed.${1%%[/@]*}.Tests parts setting filter
    IFS=@ read -ra parts <<<"$1"
    for setting in "${parts[@]:1}"; do
        case $setting in
        socket) export QUORUM_TEST_IPC=socket ;;
        dotnet) unset QUORUM_TEST_COMMAND QUORUM_TEST_GATEWAY ;;
        arm64-binary) export QUORUM_TEST_COMMAND=$PWD/artifacts/static-arm64/quorum ;;
        *)
            # shellcheck disable=SC2086 # "trixie-pacemaker" becomes two arguments
            QUORUM_TEST_CHROOT=$(tests/versions/make-root.sh ${setting/-/ }) ||
                { fail "$name" "the root directory of $setting cannot be made"; return; }
            export QUORUM_TEST_CHROOT
            ;;
        esac
    done
    project=${project/.Library./.}
    if (($# > 1)); then
        # The user's own filter may leave nothing of a project.
        may_be_empty=yes run "$name" "$project" "${@:2}"
    else
        filter=$(filter_of "$1")
        may_be_empty='' run "$name" "$project" ${filter:+--filter "$filter"}
    fi
}

# The assembly is named, not the project: that spares a start of the build.
run() { # NAME PROJECT [arguments of dotnet test]
    local name=$1 log=artifacts/tests/$1.log trx=$PWD/artifacts/tests/$1.trx status p=0 f=0 s=0 started=$SECONDS
    rm -f "$trx"
    { time QUORUM_TEST_LANE=$results/$name dotnet test "tests/$2/bin/Release/net10.0/$2.dll" \
        --logger "console;verbosity=detailed" --logger "trx;LogFileName=$trx" "${@:3}" >"$log" 2>&1; } \
        2>"$results/$name.times"
    status=$?
    [[ ! -s $trx ]] || read -r p f s < <(read_results "$trx" "$results/$name.details")
    echo "$p $f $s" >>"$results/$name.counts"
    if ((status != 0 && f == 0)); then
        fail "$name" "dotnet test ended with $status"$'\n'"$(tail -n 15 "$log")"
    elif ((p + f + s == 0)) && [[ -z $may_be_empty ]]; then
        fail "$name" "no test is in this lane"
    fi
    end_leftovers "$name"
    read -r p f s < <(sum "$results/$name.counts")
    printf '%-50s %5d passed %3d failed %4d skipped %4d s, %4d s of processors\n' \
        "$name" "$p" "$f" "$s" $((SECONDS - started)) "$(awk '{ print $1 + $2 }' "$results/$name.times")"
    grep -hE '^ *[0-9]+ faults, seed |generated scenarios' "$log" | sed 's/^ */    /' | sort -u
}

# Prints the processes that have inherited a lane's QUORUM_TEST_LANE. The servers of the build are meant to stay.
processes_of() { # NAME
    local file
    grep -lszxF "QUORUM_TEST_LANE=$results/$1" /proc/[0-9]*/environ | while read -r file; do
        grep -qsE 'VBCSCompiler|MSBuild\.dll' "${file%/*}/cmdline" || echo "${file//[!0-9]/}"
    done
}

# A process that outlives its lane is a failure. It may still be on its way out, so it gets half a minute.
end_leftovers() { # NAME
    local pid pids end=$((SECONDS + 30))
    while pids=$(processes_of "$1"); [[ -n $pids ]] && ((SECONDS < end)); do sleep 0.5; done
    for pid in $pids; do
        fail "$1" "a test left a process behind: $(tr '\0' ' ' <"/proc/$pid/cmdline")"
        kill -KILL "$pid"
    done
}

# ---------------------------------------------------------------- results

# Counts a failure that is not a test's.
fail() { # NAME REASON
    echo "FAILED: $1: $2" >>"$results/$1.details"
    echo "0 1 0" >>"$results/$1.counts"
}

# Prints "passed failed skipped" of a trx file, and writes the tests that failed or were skipped to a file.
read_results() { # TRX FILE
    awk -v details="$2" '
        function plain(text) {
            gsub(/&#xD;|&#xA;/, "\n", text); gsub(/&lt;/, "<", text); gsub(/&gt;/, ">", text)
            gsub(/&quot;/, "\"", text); gsub(/&apos;/, "\047", text); gsub(/&amp;/, "\\&", text)
            return text
        }
        function attribute(name) {
            if (!match($0, " " name "=\"[^\"]*\"")) return ""
            return plain(substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 4))
        }
        function element(name,   from, to) {
            from = index($0, "<" name ">"); to = index($0, "</" name ">")
            return from && to ? plain(substr($0, from + length(name) + 2, to - from - length(name) - 2)) : ""
        }
        function lines(text, most,   i, n, parts) {
            n = split(text, parts, "\n")
            for (i = 1; i <= n && most > 0; i++) if (parts[i] ~ /[^ \t]/) { print "    " parts[i] >details; most-- }
        }
        BEGIN { RS = "<UnitTestResult " }
        NR > 1 {
            outcome = attribute("outcome")
            if (outcome == "Passed") { passed++; next }
            if (outcome == "NotExecuted") skipped++; else failed++
            print (outcome == "NotExecuted" ? "skipped: " : "FAILED: ") attribute("testName") >details
            lines(element("Message"), outcome == "NotExecuted" ? 2 : 20)
            if (outcome != "NotExecuted") lines(element("StackTrace"), 4)
        }
        END { print passed + 0, failed + 0, skipped + 0 }' "$1"
}

sum() { # FILE..
    awk '{ p += $1; f += $2; s += $3 } END { print p + 0, f + 0, s + 0 }' "$@" </dev/null
}

# Fails if a test has failed, or if none has passed.
report() {
    local passed failed skipped sid
    shopt -s nullglob
    cat "$results"/*.details </dev/null
    # sid changes every day.
    sid=("$results"/*@sid*.counts)
    if [[ $mode == all ]] && ((${#sid[@]})); then
        read -r passed failed skipped < <(sum "${sid[@]}")
        echo "sid, which does not count: $passed passed, $failed failed, $skipped skipped"
        rm "${sid[@]}"
    fi
    [[ $mode != quick ]] ||
        echo "Left out: what takes long. CI=true tests/run.sh runs most of it, and tests/run.sh --all everything."
    read -r passed failed skipped < <(sum "$results"/*.counts)
    echo "$passed passed, $failed failed, $skipped skipped"
    ((failed == 0 && passed > 0))
}
