#!/usr/bin/env bash
# Runs a command with a /dev/shm of its own, and fails if the command leaves an election's file there. An election keeps
# its last fencing token in such a file. A test gives its election a name that no real one has, and deletes the file. So
# a file that is left shows a test that might write into the file of a real election.
#
#   tests/runner/own-shm.sh COMMAND..
#
# Without the right to mount, the command shares /dev/shm with other programs, whose files say nothing about the tests.
set -uo pipefail
own='mount --make-slave /dev/shm && mount -t tmpfs -o nosuid,nodev shm /dev/shm'
unshare --mount --propagation unchanged bash -c "$own" 2>/dev/null || exec "$@"
# shellcheck disable=SC2016 # the inner shell expands them
exec unshare --mount --propagation unchanged bash -c "$own"' || exit
    trap : INT TERM HUP # The command gets these too, and may need time to remove its clusters.
    "$@"
    status=$?
    for file in $(compgen -G "/dev/shm/quorum_managed.election.*"); do
        printf "\n  Failed by leaving %s behind\n" "$file"
        status=1
    done
    exit $status' own-shm "$@"
