#!/usr/bin/env bash
# Runs a command as if the clone, the .NET SDK and TMPDIR were in a folder that only root can enter, with a blank in its
# name and umask 077. It uses mounts that only the command sees, and copies nothing. Run it in the clone's top folder.
#
#   tests/runner/private.sh COMMAND..
set -euo pipefail
if ! reason=$(unshare --mount true 2>&1); then
    # In the words of the test runner, which tests/runner/lanes.sh reads.
    printf '  Skipped %s\n  Error Message:\n   needs root to make namespaces (%s)\n' "$0" "$reason"
    [[ ${QUORUM_CHECKS-} != 1 ]]
    exit
fi
umask 077
home=$(mktemp -d '/var/tmp/quorum private.XXXXXX')
mkdir "$home"/{clone,dotnet,tmp}
# The mounts are gone by then, and rmdir could not remove anything of the clone if they were not.
trap 'rm -rf "$home/tmp"; rmdir "$home"/{clone,dotnet} "$home"' EXIT
sdk=$(dirname "$(realpath "$(command -v dotnet)")")
# The SDK's usual folder is covered, or a program that cannot read the private one would take it.
# shellcheck disable=SC2016 # the inner shell expands them
PATH=$home/dotnet:$PATH DOTNET_ROOT=$home/dotnet TMPDIR=$home/tmp unshare --mount --propagation slave bash -ec '
    mount --rbind . "$0/clone"
    mount --rbind "$1" "$0/dotnet"
    mount -t tmpfs -o ro none "$1"
    cd "$0/clone"
    exec "${@:2}"' "$home" "$sdk" "$@"
