#!/usr/bin/env bash
# Runs the tests of every project, several at a time, because tests on real clusters mostly wait. Installs
# Debian's corosync first where it is missing and this user may install it. Without corosync the tests that need it are
# skipped with a reason. Prints a line for each project, then each test that failed or was skipped. artifacts/tests
# keeps the whole output of each run.
#
# Without arguments it shows in some minutes that the product works: most unit tests, and connections, the monitor and
# the command on real clusters. With CI=true the rest runs too, and what cannot run fails. What only --all runs is in a
# table in tests/README.md.
#
#   tests/run.sh [--all] [--long] [extra arguments of dotnet test]
#
# --long makes the random campaigns longer, for some hours. Extra arguments make the projects run one after the other.
# --all runs everything, also with the corosync of other Debian releases, on both transports: see "Other releases of
# corosync" in tests/README.md.
set -uo pipefail
cd "$(dirname "$0")/.."
# nohup and & start a process with some signals ignored. Tests send these signals, so set them to the default.
if [[ -z ${QUORUM_SIGNALS:-} ]] && env --default-signal true 2>/dev/null; then
    QUORUM_SIGNALS=default exec env --default-signal bash tests/run.sh "$@"
fi
all='' long=''
while [[ ${1-} == --all || ${1-} == --long ]]; do
    [[ $1 == --all ]] && all=yes || long=yes
    shift
done
full=$all$long
[[ ${CI-} != true ]] || full=yes
# Somebody waits for the result.
quick=
[[ -n $full || $# -gt 0 ]] || quick=yes
if [[ -n $long ]]; then
    export QUORUM_LONG=1 QUORUM_SCHEDULES=10000 QUORUM_STEPS=500 QUORUM_TEST_LONG=46
    export QUORUM_FAULTS=1000 QUORUM_LEASE_FAULTS=100 QUORUM_WAKEUPS=50 QUORUM_SCENARIOS=20000
    export QUORUM_SOAK=50000 QUORUM_SOAK_HOURS=24
fi

# A new Debian or Ubuntu installs updates by itself when it starts, and holds apt's locks for some minutes. apt can wait by
# itself (DPkg::Lock::Timeout), but does not say then who holds them.
apt() { # ARGUMENT OF apt-get..
    local errors said='' holder end=$((SECONDS + 1800))
    until errors=$(LC_ALL=C apt-get -qq "$@" 2>&1 >/dev/null); do
        holder=$(grep -m 1 -E 'Could not get lock|Unable to (lock|acquire)' <<<"$errors")
        if [[ -z $holder ]] || ((SECONDS > end)); then
            echo "$errors" >&2
            return 1
        fi
        [[ $holder == "$said" ]] || echo "tests: waiting for apt's lock. ${holder#E: }" >&2
        said=$holder
        sleep 2
    done
}

packages=()
command -v corosync >/dev/null || packages+=(corosync)
[[ -e /usr/lib/x86_64-linux-gnu/libquorum.so.5 || -n $(ldconfig -p 2>/dev/null | grep -F libquorum.so.5) ]] ||
    packages+=(libquorum5 libvotequorum8)
command -v ip >/dev/null || packages+=(iproute2)
command -v nsenter >/dev/null || packages+=(util-linux)
command -v gcc >/dev/null || packages+=(gcc libc6-dev)
command -v groff >/dev/null || packages+=(groff-base)
command -v zsh >/dev/null || packages+=(zsh)
command -v python3 >/dev/null || packages+=(python3)
command -v sqlite3 >/dev/null || packages+=(sqlite3)
command -v musl-gcc >/dev/null || packages+=(musl-tools)
[[ -e /usr/include/corosync/quorum.h ]] || packages+=(libquorum-dev)
command -v systemd-notify >/dev/null || packages+=(systemd)
if [[ -z $quick ]]; then
    command -v corosync-qdevice >/dev/null || packages+=(corosync-qdevice)
    command -v corosync-qnetd >/dev/null || packages+=(corosync-qnetd)
    command -v clang >/dev/null || packages+=(clang)
    command -v ld.lld >/dev/null || packages+=(lld)
    command -v prometheus >/dev/null || packages+=(prometheus)
    command -v podman >/dev/null || packages+=(podman)
    command -v runc >/dev/null || packages+=(runc)
    command -v rpmbuild >/dev/null || packages+=(rpm)
    command -v newuidmap >/dev/null || packages+=(uidmap)
    command -v catatonit >/dev/null || packages+=(catatonit)
    command -v keepalived >/dev/null || packages+=(keepalived)
    command -v pacemakerd >/dev/null || packages+=(pacemaker pacemaker-cli-utils)
    command -v ocf-tester >/dev/null && command -v xmllint >/dev/null || packages+=(resource-agents libxml2-utils)
    command -v ha_cluster_exporter >/dev/null || packages+=(prometheus-hacluster-exporter)
    command -v mariadbd >/dev/null || packages+=(mariadb-server-core mariadb-client-core)
fi
# For the C library of another release, too.
[[ -z $all && ${CI-} != true ]] || command -v mmdebstrap >/dev/null || packages+=(mmdebstrap)
[[ -z $all || -x /usr/bin/qemu-aarch64-static ]] || packages+=(qemu-user-static)
[[ -z $all ]] || command -v aarch64-linux-gnu-gcc >/dev/null || packages+=(gcc-aarch64-linux-gnu libc6-dev-arm64-cross)
if ((${#packages[@]})) && ((EUID == 0)) && command -v apt-get >/dev/null; then
    echo "tests: installing ${packages[*]}" >&2
    export DEBIAN_FRONTEND=noninteractive
    { apt update && apt install -y --no-install-recommends "${packages[@]}"; } ||
        echo "tests: could not install ${packages[*]}: tests that need them are skipped" >&2
fi

configuration=Release
# The analyzers take more than half of the compiler's time. CI runs them.
analyzers=${full:+true}
solution=Quorum.Managed.sln
[[ -z $quick ]] || solution=tests/Quick.slnf
# Most processes end before it would pay to compile their methods a second time. Measured: a seventh less processor time.
export DOTNET_TieredPGO=0
# Hundreds of processes start and share the processors. These settings make a start cheaper, and keep idle threads from
# spinning.
export DOTNET_EnableWriteXorExecute=0 DOTNET_EnableDiagnostics=0 DOTNET_gcServer=0
export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
# One compiler serves this build and those of the tests, because each new one takes seconds to start.
export UseSharedCompilation=true
results=$(mktemp -d)
clean_up() {
    rm -rf "$results"
    [[ ${CI-} != true ]] || timeout 60 dotnet build-server shutdown --vbcscompiler >/dev/null
}
trap clean_up EXIT
dotnet build $solution -c $configuration -v quiet -nologo -p:RunAnalyzers=${analyzers:-false} ||
    { echo "0 passed, 1 failed, 0 skipped"; exit 1; }
export DOTNET_TC_CallCountingDelayMs=3000

# On CI the semaphores of a newer musl than this machine's, too.
[[ ${CI-} != true && -z $all ]] || export MUSL_BIT_CC=${MUSL_BIT_CC-$PWD/tests/versions/musl-cc.sh}

mkdir -p artifacts/tests
# What "time" prints: the seconds of processors that a command and what it waited for have used.
TIMEFORMAT='%0U %0S'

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

# The assembly is named, not the project: that spares a start of the build.
run() { # NAME PROJECT [arguments of dotnet test]
    local name=$1 assembly=tests/$2/bin/$configuration/net10.0/$2.dll status p f s started=$SECONDS
    local log=artifacts/tests/$1.log trx=$PWD/artifacts/tests/$1.trx
    shift 2
    rm -f "$trx"
    { time dotnet test "$assembly" --logger "console;verbosity=detailed" \
        --logger "trx;LogFileName=$trx" "$@" >"$log" 2>&1; } 2>"$results/$name.times"
    status=$?
    read -r p f s < <([[ ! -s $trx ]] || read_results "$trx" "$results/$name.details")
    # A filter may leave nothing of a project, but not on CI, where there is none.
    if ((status != 0 && ${f:-0} == 0)) || { [[ ${CI-} == true ]] && ((${p:-0} + ${f:-0} + ${s:-0} == 0)); }; then
        { echo "FAILED: $name: dotnet test ended with $status"; tail -n 15 "$log"; } >>"$results/$name.details"
        f=$((${f:-0} + 1))
    fi
    echo "${p:-0} ${f:-0} ${s:-0}" >"$results/$name.counts"
    printf '%-45s %5d passed %3d failed %4d skipped %4d s, %4d s of processors\n' \
        "$name" "${p:-0}" "${f:-0}" "${s:-0}" $((SECONDS - started)) "$(awk '{ print $1 + $2 }' "$results/$name.times")"
    grep -hE '^ *[0-9]+ faults, seed |generated scenarios' "$log" | sed 's/^ */    /' | sort -u
}

# The sums of the runs so far.
passed=0 failed=0 skipped=0
add() {
    local file p f s
    for file in "$results"/*.counts; do
        [[ -e $file ]] || continue
        read -r p f s <"$file"
        passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + s))
        rm "$file"
    done
}

# Prints filters for fixtures, by the names of their classes without "Tests": these, and all but these.
fixtures() {
    local name filter=
    for name; do filter+="${filter:+|}FullyQualifiedName~.${name}Tests"; done
    echo "$filter"
}
others() {
    local name filter=
    for name; do filter+="${filter:+&}FullyQualifiedName!~.${name}Tests"; done
    echo "$filter"
}

interop=Quorum.Managed.Interop.Tests
# Wait for corosync's own timeouts, or take long otherwise.
leases=(CutOverlap QuorumDevice WakeUp Survivor Leased)
leaders=(FormerRelease LeaderFault PacemakerLeader)
patient=(CronJob Exec ExecStrict PacemakerAgent PacemakerExec SingleShot)
gateways=(Exporter Gateway LinksOfAll NamelessNodes Prometheus)
# Need libquorum.so.5, which they build.
libquorum=(Libquorum LibquorumGuest LibquorumPacemaker LibquorumSample)
# The simulator's and the library's arithmetic of votes beside clusters with each option of votequorum.
votes=(QuorumOptions ExplanationCluster FencingToken)
# Need the static file.
static_file=(Container ContainerPages FrozenClient NoNativeLibrary Podman PodmanSocketFile StaticFile)
# Only --all runs them.
rare=(HarnessFault Keepalived RootlessPodman Idle)
# The tests that compile ahead, or need the gateway's file, have a run of their own. Only --all compiles a program with
# all libraries.
architecture=Quorum.Managed.Architecture.Tests
ahead="($(fixtures AheadOfTime LinuxPackage))"
[[ -n $all ]] || ahead+='&Name!~Program_with_all_libraries'
# What the unit projects leave out, unless everything runs.
declare -A left_out=(
    [Quorum.Managed.Interleaving.Tests]='Name!~A_mutant_is_found'
)
# Without arguments only the projects of tests/Quick.slnf run. What starts many programs is left to CI, because each start
# on .NET takes a fifth of a second of processor time. So is what makes load.
if [[ -n $quick ]]; then
    programs=(FirstProcess FollowProcess FormerScripts LeaderAgent Limit OldDaemon Output PacemakerCommand Terminal
        WatchProcess)
    left_out[Quorum.Managed.Cli.Tests]="($(others "${programs[@]}")&FullyQualifiedName!~.Exec)|$(fixtures ExecRestart)"
    left_out[Quorum.Managed.Hosting.Tests]=$(others HungWork)
    left_out[Quorum.Managed.Gateway.Tests]=$(fixtures Assurance Request)
    left_out[Quorum.Managed.Testing.Tests]=$(others HostileClient HostileServer Load MonitorSoak RandomClient Soak)
fi
# And these on real clusters.
quick_on_clusters=(Cli Cluster MonitorCluster OneNodeScenario Readme SingleNode)
# The command beside the native tools, on clusters that change. They mostly wait.
commands=(Cli ModelV0Cli ServicesCli TwoLinksCli MonitorCluster)
scenarios=(OneNodeScenario ThreeNodesScenario GeneratedScenario ServiceScenario ThreeNodeServiceScenario)
# They run when the machine is quiet, because they judge times or keep the machine busy.
busy=(MonitorFault Load)
# Take the transport from QUORUM_TEST_IPC.
either=(Cluster DaemonDeath SingleNode)
either_command=(Cli ServicesCli Exec ExecStrict WatchLatency)
# The names of the unit projects, the longest first.
unit_projects() {
    local first=(Architecture Cli Testing Ipc Gateway) name
    if [[ -n $quick ]]; then
        echo Quorum.Managed.Testing.Tests
        sed -n 's|.*/\(Quorum.Managed[^/]*Tests\).csproj.*|\1|p' tests/Quick.slnf | grep -vE 'Interop|Testing'
        return
    fi
    printf 'Quorum.Managed.%s.Tests\n' "${first[@]}"
    for name in tests/*.Tests/*.csproj; do
        name=$(basename "$name" .csproj)
        [[ $name == *.Interop.Tests || " ${first[*]/#/Quorum.Managed.} " == *" ${name%.Tests} "* ]] || echo "$name"
    done
}

unit() { # NAME [arguments of dotnet test]
    local name=$1
    shift
    [[ $# -gt 0 || -n $all || -z ${left_out[$name]-} ]] || set -- --filter "${left_out[$name]}"
    run "$name" "$name" "$@"
}

# Runs a command in the background, when fewer than this many run. Tests on clusters mostly wait.
at_once=8
start() { # COMMAND..
    while (($(jobs -rp | wc -l) >= at_once)); do wait -n; done
    "$@" &
}

# The clusters of these tests take corosync from QUORUM_TEST_CHROOT. A release may name another machine, or Pacemaker:
# bookworm-arm64, trixie-pacemaker. NAME tells runs with the same release and transport apart.
release() { # RELEASE TRANSPORT FILTER [NAME]
    local root parts name=$interop-$1-$2${4:+-$4}
    IFS=- read -ra parts <<<"$1"
    if ! root=$(tests/versions/make-root.sh "${parts[@]}"); then
        echo "FAILED: $name: its root directory cannot be made" >"$results/$name.details"
        echo "0 1 0" >"$results/$name.counts"
        return
    fi
    QUORUM_TEST_CHROOT=$root QUORUM_TEST_IPC=$2 run "$name" $interop --filter "$3"
}

socket() { # FIXTURE..
    QUORUM_TEST_IPC=socket run $interop-socket $interop --filter "$(fixtures "$@")"
}

# The command and the gateway as the .NET tools start them where they were not compiled ahead. These fixtures depend on
# what .NET does with signals and at its start.
on_dotnet() {
    QUORUM_TEST_COMMAND='' run Quorum.Managed.Cli.Tests-dotnet Quorum.Managed.Cli.Tests \
        --filter "$(fixtures ExecSignal)"
    unset QUORUM_TEST_GATEWAY
    run Quorum.Managed.Gateway.Tests-dotnet Quorum.Managed.Gateway.Tests --filter "$(fixtures Start)"
}

# Runs fixtures on each transport, at the same time.
transports=("${QUORUM_TEST_IPC:-shm}")
[[ ${CI-} != true && -z $all ]] || transports+=(socket)
run_on_each() { # NAME FIXTURE..
    local transport name=$1
    for transport in "${transports[@]}"; do
        QUORUM_TEST_IPC=$transport \
            run "$interop-$name-$transport" $interop --filter "$(fixtures "${@:2}")" &
    done
    wait
}

# Made once for all runs. It is the command that the tests start, too, which takes a quarter of the processor time of the
# command on .NET. Without its compiler the tests take that one, and those of the file itself are ignored with the reason.
make_static() {
    command -v clang >/dev/null && command -v ld.lld >/dev/null || return 0
    # The build above has run the analyzers.
    if RunAnalyzers=false deploy/build.sh artifacts/static >artifacts/tests/static.log 2>&1; then
        export QUORUM_TEST_STATIC=built QUORUM_TEST_COMMAND=$PWD/artifacts/static/quorum
    fi
}

# Made for a test of its script, and then the gateway that the tests start, which takes a third of the processor time of
# the gateway on .NET. To make it for that alone would take more than it saves.
make_gateway() {
    [[ -z ${QUORUM_TEST_GATEWAY-} ]] || return 0
    if RunAnalyzers=false deploy/build-gateway.sh artifacts/gateway >artifacts/tests/gateway.log 2>&1; then
        export QUORUM_TEST_GATEWAY=$PWD/artifacts/gateway/quorum-gateway
    fi
}

mapfile -t units < <(unit_projects)
if (($#)); then
    for name in "${units[@]}"; do unit "$name" "$@"; done
    run $interop $interop "$@"
elif [[ -n $quick ]]; then
    start run $interop $interop --filter "$(fixtures "${quick_on_clusters[@]}")"
    for name in "${units[@]}"; do start unit "$name"; done
    wait
else
    # The programs are compiled beside runs that mostly wait. Then the long runs begin, and the short ones fill the end.
    start run $interop-leases $interop --filter "$(fixtures "${leases[@]}")"
    start run $interop-leaders $interop --filter "$(fixtures "${leaders[@]}")"
    start run $interop-votes $interop --filter "$(fixtures "${votes[@]}")"
    make_static
    start run $interop-patient $interop --filter "$(fixtures "${patient[@]}")"
    start run $interop-scenarios $interop --filter "$(fixtures "${scenarios[@]}")"
    start run $architecture $architecture --filter "$(others AheadOfTime LinuxPackage Site)"
    make_gateway
    start run $interop-static $interop --filter "$(fixtures "${static_file[@]}")"
    start unit "${units[1]}"
    start run $interop $interop --filter "$(others "${leases[@]}" "${patient[@]}" "${leaders[@]}" "${votes[@]}" \
        "${gateways[@]}" "${libquorum[@]}" "${static_file[@]}" "${rare[@]}" "${busy[@]}" "${commands[@]}" \
        "${scenarios[@]}")"
    start run $architecture-ahead $architecture --filter "$ahead"
    start run $interop-gateways $interop --filter "$(fixtures "${gateways[@]}")"
    start run $interop-libquorum $interop --filter "$(fixtures "${libquorum[@]}")"
    start run $interop-commands $interop --filter "$(fixtures "${commands[@]}")"
    start unit "${units[2]}"
    start run $architecture-site $architecture --filter "$(fixtures Site)"
    start on_dotnet
    if [[ -n $all ]]; then
        start socket "${either[@]}" "${either_command[@]}"
    elif [[ ${CI-} == true ]]; then
        start socket "${either[@]}"
    fi
    for name in "${units[@]:3}"; do start unit "$name"; done
    wait
    # The machine is quiet now.
    run_on_each busy "${busy[@]}"
fi

if [[ -n $all ]]; then
    run_on_each rare "${rare[@]}"
    # Every benchmark once.
    benchmarks/dry.sh </dev/null || { echo "0 1 0" >"$results/benchmarks.counts"; echo "FAILED: benchmarks/dry.sh"; }
    both=$(fixtures Cli ServicesCli Exec ExecStrict Cluster MonitorCluster SingleNode Harness)
    # These choose the transports of their clusters.
    own=$(fixtures Leased CmapInterop ServiceScenario ThreeNodeServiceScenario TransportContract OneNodeScenario ThreeNodesScenario)
    # corosync 3.1.2 never answers cfg's TRACKSTOP (protocol-docs/cfg.md): libcfg waits in it forever.
    stops='Name!~cfg_track_and_stop&Name!~cfg_question_and_no&Name!~generated'
    release bullseye shm "($both|$own)&$stops"
    release bullseye socket "$both"
    release trixie shm "$both|$own" all
    release trixie socket "$both"
    # Pacemaker 3.
    release trixie-pacemaker shm "$(fixtures PacemakerExec PacemakerLeader)"
    # corosync for arm64 under qemu-user: first this machine's command beside it, then the static file for arm64.
    release bookworm-arm64 shm "$(fixtures Cli ServicesCli Exec ExecStrict)"
    # Not exec: qemu-user refuses PR_SET_CHILD_SUBREAPER, by which exec finds the orphans of its command.
    arm64=$(fixtures Cli ServicesCli)
    deploy/build.sh artifacts/static-arm64 linux-arm64 >artifacts/tests/static-arm64.log 2>&1
    for transport in shm socket; do
        QUORUM_TEST_COMMAND=$PWD/artifacts/static-arm64/quorum release bookworm-arm64 $transport "$arm64" static
    done
    add
    # sid changes every day, so its results are printed and do not count.
    (
        passed=0 failed=0 skipped=0
        release sid shm "$both|$own"
        release sid socket "$both"
        add
        echo "sid, which does not count: $passed passed, $failed failed, $skipped skipped"
    )
fi
add
cat "$results"/*.details 2>/dev/null
[[ -z $quick ]] || echo "Left out: what takes long. CI=true tests/run.sh runs it, and tests/run.sh --all everything."
echo "$passed passed, $failed failed, $skipped skipped"
((failed == 0 && passed > 0))
