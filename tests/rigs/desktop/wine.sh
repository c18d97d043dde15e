#!/usr/bin/env bash
# Runs Desktop.Tests on .NET for Windows, under Wine. The last line has the counts.
#
# Needs Debian's wine64, and a NuGet feed for .NET's runtime for Windows. "dotnet test" hangs under Wine, so the tests
# are published as a program, with NUnit's own runner.
set -euo pipefail
cd "$(dirname "$0")/../../.."
wine=/usr/lib/wine/wine64
if [[ ! -x $wine || $(uname -m) != x86_64 ]]; then
    echo "wine: needs x86-64 and Debian's package wine64" >&2
    echo '0 passed, 0 failed, 1 skipped'
    [[ ${QUORUM_CHECKS-} != 1 ]]
    exit
fi

# As deep as any other output, because LaneTests finds tests/runner/lanes.txt from there.
project=tests/Quorum.Managed.Desktop.Tests
folder=$project/bin/Wine/net11.0
dotnet publish $project -r win-x64 --self-contained -o $folder --artifacts-path artifacts/wine -v quiet -nologo \
    -p:AsProgram=true -p:PublishReadyToRun=false -p:RunAnalyzers=false

# Wine must not offer to download its own .NET, and must not open a debugger after a crash.
WINEPREFIX=$(mktemp -d)
export WINEPREFIX WINEDEBUG=-all WINEDLLOVERRIDES=winedbg.exe=d
export DOTNET_EnableWriteXorExecute=0 # Otherwise the runtime crashes under Wine when it frees a dynamic method.
unset DISPLAY DOTNET_ROOT
server=$(compgen -G "${wine%/*}/wineserver*" | tail -n 1)
trap '"$server" -k || :; "$server" -w; rm -rf "$WINEPREFIX"' EXIT # Only the server of this prefix.
WINEDLLOVERRIDES=mscoree,mshtml= $wine wineboot --init 2>/dev/null

# The compiler binds a call of libc at other times when it optimizes, so the tests run in both ways.
passed=0
for tiered in 1 0; do
    log=$WINEPREFIX/tests.log
    DOTNET_TieredCompilation=$tiered timeout 10m $wine $folder/${project#*/}.exe --no-ansi --progress off </dev/null |
        tr -d '\r' | tee "$log"
    grep -qx ' *skipped: 0' "$log"
    passed=$((passed + $(sed -n 's/^ *succeeded: //p' "$log")))
done
echo "$passed passed, 0 failed, 0 skipped"
