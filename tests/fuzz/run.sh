#!/usr/bin/env bash
# Fuzzes one target with afl-fuzz and SharpFuzz. Prints the fuzzer's own statistics.
#
#   tests/fuzz/run.sh TARGET [INPUTS]      decoders, handshake, rings, cmap or simulator; a million inputs
#   tests/fuzz/run.sh --minimise TARGET    puts the smallest set of inputs with the same coverage into the corpus
#   tests/fuzz/run.sh --replay TARGET      runs the corpus without a fuzzer, as the tests do
#
# Needs afl-fuzz (Debian: afl++). The work is in artifacts/fuzz: inputs that crash are in TARGET/out/default/crashes.
# The corpus is corpus/TARGET.hex. Each line is one input, in hexadecimal.
set -euo pipefail
cd "$(dirname "$0")"
work=$(cd ../.. && pwd)/artifacts/fuzz
bin=$work/bin
mode=fuzz
case ${1-} in
    --minimise | --replay) mode=${1#--}; shift ;;
esac
target=${1:?a target is needed} inputs=${2:-1000000}
corpus=corpus/$target.hex
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
# The program is one process that takes many inputs. Tiered compilation would change its speed, not its coverage.
export DOTNET_TieredPGO=0 DOTNET_gcServer=0 DOTNET_GCgen0size=4000000
export AFL_SKIP_BIN_CHECK=1 AFL_SKIP_CPUFREQ=1 AFL_NO_UI=1 AFL_NO_AFFINITY=1 AFL_I_DONT_CARE_ABOUT_MISSING_CRASHES=1
export AFL_FORKSRV_INIT_TMOUT=60000 AFL_ALLOW_TMP=1

if [[ ! -e $bin/instrumented || -n $(find . ../../src -name '*.cs' -newer "$bin/instrumented" -print -quit) ]]; then
    rm -rf "$bin"
    dotnet build Quorum.Managed.Fuzz.csproj -c Release -v quiet -nologo
    mkdir -p "$work"
    cp -r bin/Release/net11.0 "$bin"
    dotnet tool restore >/dev/null
    for library in Protocol Ipc Testing; do
        dotnet sharpfuzz "$bin/Quorum.Managed.$library.dll"
    done
    touch "$bin/instrumented"
fi

# Writes the inputs of the corpus into an empty folder. Each file is named after its line.
unpack() {
    local hex line=0
    rm -rf "$1"
    mkdir -p "$1"
    [[ -f $corpus ]] || return 0
    while read -r hex; do
        line=$((line + 1))
        basenc --base16 --decode <<<"$hex" >"$1/line-$line"
    done <"$corpus"
}

program=("$(command -v dotnet)" "$bin/Quorum.Managed.Fuzz.dll")
case $mode in
    replay)
        unpack "$work/$target/replay"
        exec "${program[@]}" replay "$target" "$work/$target/replay/"* ;;
    minimise)
        rm -rf "$work/$target/min"
        afl-cmin -i "$work/$target/out/default/queue" -o "$work/$target/min" -m none -t 10000 -- \
            "${program[@]}" fuzz "$target"
        # What was found before stays, and each input stands once.
        for input in "$work/$target/min/"* "$work/$target/out/default/crashes/"id*; do
            [[ ! -f $input ]] || printf '%s\n' "$(basenc --base16 --wrap 0 "$input")"
        done >>"$corpus"
        LC_ALL=C sort -u -o "$corpus" "$corpus"
        exit ;;
esac
rm -rf "${work:?}/$target"
unpack "$work/$target/in"
"${program[@]}" seeds "$target" "$work/$target/in"
afl-fuzz -i "$work/$target/in" -o "$work/$target/out" -E "$inputs" -m none -t 5000 -- \
    "${program[@]}" fuzz "$target" >"$work/$target/log" 2>&1 || { tail -n 30 "$work/$target/log"; exit 1; }
grep -E '^(execs_done|execs_per_sec|corpus_count|saved_crashes|saved_hangs|run_time|edges_found|bitmap_cvg)' \
    "$work/$target/out/default/fuzzer_stats"
