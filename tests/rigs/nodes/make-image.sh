#!/usr/bin/env bash
# Makes the root folder from which tests/rigs/nodes/machines boots its nodes, and prints its path.
#
#   tests/rigs/nodes/make-image.sh RELEASE    bookworm or trixie
#
# The folder is /var/tmp/quorum-machines/RELEASE, about 800 MB. It is kept for the next run: remove it yourself, also to
# get newer packages. Needs root, the network and mmdebstrap. QUORUM_DEBIAN_MIRROR names another mirror.
set -euo pipefail
# In a Turkish locale, the range from a to z lacks the letter i.
export LC_ALL=C
fail() { echo "make-image: $*" >&2; exit 1; }

[[ ${1-} =~ ^[a-z]+$ ]] || fail "name a release of Debian, such as trixie"
((EUID == 0)) || fail "this needs root"
image=/var/tmp/quorum-machines/$1
packages=systemd,systemd-sysv,dbus,libpam-systemd,corosync,pacemaker,pacemaker-cli-utils,pcs
packages+=,cron,curl,iproute2,procps,keepalived,haproxy,postgresql,rpm,needrestart,corosync-qdevice,corosync-qnetd
# Debian 12 has neither Quadlet nor "docker compose".
[[ $1 == bookworm ]] || packages+=,docker.io,docker-cli,docker-buildx,docker-compose,podman,catatonit

mkdir -p "${image%/*}"
exec 9>"$image.lock"
flock 9
if ! grep -qsxF "$packages" "$image/etc/quorum-machines"; then
    command -v mmdebstrap >/dev/null || fail "mmdebstrap is missing. Debian: apt-get install mmdebstrap"
    rm -rf --one-file-system "$image"
    # The packages in /srv are installed once more, which runs their scripts as an upgrade does.
    # shellcheck disable=SC2016
    mmdebstrap --variant=apt --include="$packages" --dpkgopt=force-unsafe-io \
        --dpkgopt='path-exclude=/usr/share/locale/*' --aptopt='Acquire::Check-Valid-Until "false"' \
        --customize-hook='cd "$1/srv" && APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get download corosync pacemaker' \
        "$1" "$image" ${QUORUM_DEBIAN_MIRROR:+"$QUORUM_DEBIAN_MIRROR"} >"$image.log" 2>&1 9<&- ||
        { tail -n 5 "$image.log" >&2; fail "mmdebstrap of $1 failed"; }
    rm -f "$image"/etc/systemd/system/*.wants/{pacemaker,pcsd*,keepalived,haproxy,postgresql}.service \
        "$image"/etc/systemd/system/*.wants/{corosync-q,docker,containerd,podman,netavark}* \
        "$image"/etc/systemd/system/timers.target.wants/*
    ln -s /dev/null "$image/etc/systemd/system/console-getty.service"
    : >"$image/etc/machine-id"
    head -c 256 /dev/urandom >"$image/etc/corosync/authkey"
    echo "$packages" >"$image/etc/quorum-machines"
fi
echo "$image"
