#!/usr/bin/env bash
# Makes a root directory with corosync of another Debian release or machine, and prints its path. tests/cluster runs the
# daemons and the tools of that directory when CLUSTER_CHROOT names it. It also has the release's musl, for musl-cc.sh.
#
#   tests/rigs/versions/make-root.sh bookworm|bullseye|trixie|sid [arm64|pacemaker]
#
# With "pacemaker" it has the release's Pacemaker too, for tests/pacemaker/cluster.
#
# The directory is /var/tmp/quorum-versions/RELEASE[-arm64|-pacemaker], 45 to 105 MB, and 400 MB with Pacemaker. It is kept for the next run, and nothing
# removes it: rm -rf it yourself, also to have newer packages. Needs root, the network and mmdebstrap (Debian: apt-get
# install mmdebstrap). QUORUM_DEBIAN_MIRROR names another mirror.
#
# arm64 on another machine also needs qemu-user-static, and tells the kernel to run its programs by it
# (/proc/sys/fs/binfmt_misc), which stays so until the machine starts again.
set -euo pipefail
# In a Turkish locale, the range from a to z lacks the letter i.
export LC_ALL=C
umask 022
fail() { echo "make-root: $*" >&2; exit 1; }

release=${1-}
[[ $release =~ ^[a-z]+$ ]] || fail "give the name of a Debian release, for example trixie"
machine=${2-} packages=corosync,libc-bin,musl-dev
if [[ $machine == pacemaker ]]; then machine='' packages+=,pacemaker,pacemaker-cli-utils; fi
[[ -z $machine || $machine == arm64 ]] || fail "no machine but arm64 is known besides this one"
((EUID == 0)) || fail "this needs root"
mirror=${QUORUM_DEBIAN_MIRROR:-http://deb.debian.org/debian}
store=/var/tmp/quorum-versions
root=$store/$release${2:+-$2}

emulate_arm64() {
    local binfmt=/proc/sys/fs/binfmt_misc qemu=/usr/bin/qemu-aarch64-static
    [[ -x $qemu ]] || fail "$qemu is missing. Debian: apt-get install qemu-user-static"
    [[ -e $binfmt/register ]] || mount -t binfmt_misc none "$binfmt" || fail "this kernel has no binfmt_misc"
    # The head of an ELF file of the machine aarch64, and the bits of it that count. F opens the emulator now, so that
    # it need not be in the root directory.
    [[ -e $binfmt/qemu-aarch64 ]] || printf '%s' ":qemu-aarch64:M:0:\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\
\x02\x00\xb7\x00:\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\
\xfe\xff\xff\xff:$qemu:PF" >"$binfmt/register" || fail "the kernel does not take the emulator"
}
[[ -z $machine || $(uname -m) == aarch64 ]] || emulate_arm64

mkdir -p "$store"
exec 9<"$store"
flock 9
# The last file is what an older directory lacks.
if ! compgen -G "$root/usr/lib/*-linux-musl/libc.a" >/dev/null; then
    command -v mmdebstrap >/dev/null || fail "mmdebstrap is missing. Debian: apt-get install mmdebstrap"
    rm -rf "$root.new"
    # The packages are unpacked and not configured, which is enough for programs that are started by hand. The Release
    # file of sid is valid for a week only, and a mirror may be older.
    mmdebstrap --quiet --variant=extract ${machine:+--architectures=$machine} --include=$packages \
        --hook-dir=/usr/share/mmdebstrap/hooks/merged-usr --aptopt='Acquire::Check-Valid-Until "false"' \
        "$release" "$root.new" "$mirror" >"$root.log" 2>&1 9<&- ||
        { tail -n 5 "$root.log" >&2; fail "mmdebstrap of $release failed"; }
    mkdir -p "$root.new"/{proc,dev,run,tmp,var/lib/corosync,etc/libqb}
    [[ -e $root.new/var/run ]] || ln -s ../run "$root.new/var/run"
    rm -rf "$root"
    mv "$root.new" "$root"
fi
echo "$root"
