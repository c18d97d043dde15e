#!/usr/bin/env bash
# (c) The sandbox has a user namespace whose root is uid 1000 outside. corosync.conf allows uid 1000.
#     podman run --network=host -v /dev/shm:/dev/shm, started by uid 1000
# Root of the host has no uid inside and shows as 65534. Its socket is accepted at an abstract address if it uses shared
# memory, and not believed at a path.
. "$(dirname "$0")/common.sh"
as_user() { setpriv --reuid 1000 --regid 1000 --clear-groups "$@"; }
step "uid 1000 is root in its user namespace" \
    as_user unshare --user --map-root-user bash -c 'grep -q " 1000 " /proc/self/uid_map && exec $STATUS'
step "uid 1000 is nobody in its user namespace" \
    as_user unshare --user --map-user=65534 --map-group=65534 bash -c 'exec $STATUS'
step "uid 65534 is admitted" \
    as_user unshare --user --map-root-user bash -c 'exec $STATUS --trust-uid 65534'
if [[ -n ${SOCKET:-} ]]; then
    step "the same at a path, where root shows as 65534" \
        as_user unshare --user --map-root-user bash -c 'exec $STATUS --endpoint "unix:$SOCKET"'
fi
