#!/usr/bin/env bash
# Runs a libquorum.so.5 in a C program, beside a simulated cluster of its own. The library relies on internals of .NET's
# runtime, so a file from a new SDK can compile without a warning, and fail after its first garbage collection.
#
#   deploy/check-libquorum.sh LIBRARY [QUORUM]    QUORUM is the command; without it, deploy/build.sh builds one
#
# Needs neither root nor corosync. It needs cc, nm and corosync's header (Debian: apt-get install gcc libquorum-dev).
set -euo pipefail
fail() { echo "check-libquorum: $*" >&2; exit 1; }

[[ -f ${1-} ]] || fail "give the file that deploy/libquorum.sh has built"
[[ -z ${2-} || -x $2 ]] || fail "$2 is no program. Give the file that deploy/build.sh has built"
root=$(dirname "$0")/..
work=$(mktemp -d)
simulator=''
trap '[[ -z $simulator ]] || { kill "$simulator" 2>/dev/null; wait "$simulator"; } || :; rm -rf "$work"' EXIT

# Under its own name, and first in the loader's path, so that corosync's library cannot take its place.
cp "$1" "$work/libquorum.so.5"
imports=$(nm --dynamic --undefined-only --format=just-symbols "$1") || fail "$1 is no library"
new=$(comm -23 <(cut -d @ -f 1 <<<"$imports" | sort -u) \
    <(sed 's/#.*//' "$root/tests/rigs/native/libquorum_imports.txt" | xargs -n 1 | sort -u) | xargs)
[[ -z $new ]] || fail "$1 imports $new. See tests/rigs/native/libquorum_imports.txt"
cc -O2 -pthread -o "$work/guest" "$root/tests/rigs/native/libquorum_guest.c" "$work/libquorum.so.5" ||
    fail "the test program cannot be built. Debian: apt-get install gcc libquorum-dev"

quorum=${2:-$work/quorum}
[[ -n ${2-} ]] || "$root/deploy/build.sh" "$work"
export QUORUM_ENDPOINT=abstract:quorum-check-${work##*/}
"$quorum" simulate --nodes 1 --endpoint "$QUORUM_ENDPOINT" </dev/null >"$work/log" 2>&1 &
simulator=$!
"$quorum" wait --timeout 5m &>/dev/null || fail "the simulator has not started: $(cat "$work/log")"

# Each case depends on something that .NET does not promise.
for case in signals process_stays_as_it_was finalize_in_destructors forks little_data no_address_space_left; do
    output=$(LD_LIBRARY_PATH=$work timeout 600 "$work/guest" "$case" 2>&1) ||
        fail "$1 fails the case $case of tests/rigs/native/libquorum_guest.c, with exit code $?: $output"
    echo "check-libquorum: $case: ok"
done
