#!/usr/bin/env bash
# Prints the licences that quorum, quorum-gateway or libquorum.so.5 carries: ours, and those of other projects.
#
#   deploy/notices.sh FILE
set -euo pipefail
fail() { echo "notices: $*" >&2; exit 1; }

[[ $# == 1 && -f $1 ]] || fail "give one file: quorum, quorum-gateway or libquorum.so.5"
text=$(LC_ALL=C sed -n '/^Licences of this file$/,/^End of the licences$/p' <"$1")
[[ $text == *'End of the licences' ]] ||
    fail "$1 has no licences in it. Build it again with deploy/build.sh, build-gateway.sh or libquorum.sh"
printf '%s\n' "$text"
