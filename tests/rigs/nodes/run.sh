#!/usr/bin/env bash
# Tests our packages, our units and the manual's recipes on nodes that boot. README.md in this folder has the details.
#
#   tests/rigs/nodes/run.sh RELEASE [CASE..]    bookworm or trixie; a CASE is a part of a name, such as postgresql
#
# '!CASE' leaves cases out.
set -euo pipefail
fail() { echo "nodes: $*" >&2; exit 1; }

[[ ${1-} =~ ^(bookworm|trixie)$ ]] || fail "usage: tests/rigs/nodes/run.sh bookworm|trixie [CASE..]"
((EUID == 0)) || fail "this needs root"
for program in systemd-nspawn mmdebstrap rpmbuild python3 ip; do
    command -v $program >/dev/null ||
        fail "$program is missing. Debian: apt-get install systemd-container mmdebstrap rpm python3 iproute2"
done
export RELEASE=$1
# The pages that the cases read are in UTF-8, whatever the locale.
exec python3 -B -X utf8 "$(dirname "$0")/runner.py" "${@:2}"
