#!/usr/bin/env bash
# Installs the Debian or Ubuntu packages that the tests need and this machine lacks. It does nothing for a user who is
# not root, or without apt-get. A test whose package is missing is skipped with the reason, or fails with
# QUORUM_CHECKS=1. If apt refuses a package, the others are installed, and the exit code is 1.
#
#   tests/runner/install-packages.sh quick|ci|all      for the suite quick, for .ci/run, or for all suites
#
# The tests start their own daemons. So the units of new packages are neither started nor left enabled, and no other
# unit is stopped or restarted.
set -uo pipefail
[[ ${1-} =~ ^(quick|ci|all)$ ]] || { echo "install-packages: give one of quick, ci and all" >&2; exit 2; }

# .ci/run and tests/run.sh both call this script. The second one waits here, and then finds nothing missing.
exec 9<"$0"
flock 9

packages=()
need() { # PROGRAM|FILE PACKAGE..
    [[ $1 == /* && -e $1 ]] || command -v "$1" >/dev/null || packages+=("${@:2}")
}

need corosync corosync
[[ $(ldconfig -p 2>/dev/null) == *libquorum.so.5* ]] || packages+=(libquorum5 libvotequorum8)
need ip iproute2
need nsenter util-linux
need sysctl procps
need gcc gcc libc6-dev
need groff groff-base
need zsh zsh
need python3 python3
need sqlite3 sqlite3
need musl-gcc musl-tools
need /usr/include/corosync/quorum.h libquorum-dev
need systemd-notify systemd
if [[ $1 != quick ]]; then
    need corosync-qdevice corosync-qdevice
    need corosync-qnetd corosync-qnetd
    need clang clang
    need ld.lld lld
    need prometheus prometheus
    need jq jq
    need podman podman
    need runc runc
    need rpmbuild rpm
    need newuidmap uidmap
    need catatonit catatonit
    need keepalived keepalived
    need pacemakerd pacemaker pacemaker-cli-utils
    need ocf-tester resource-agents
    need xmllint libxml2-utils
    need ha_cluster_exporter prometheus-hacluster-exporter
    compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || need initdb postgresql
    # MariaDB's packages conflict with MySQL's, so its tests are optional on a machine with MySQL.
    command -v mysql mysqld >/dev/null || need mariadbd mariadb-server-core mariadb-client-core
    need mmdebstrap mmdebstrap
    need /usr/share/keyrings/debian-archive-keyring.gpg debian-archive-keyring # Ubuntu lacks Debian's keys.
    need shellcheck shellcheck
    need flake8 flake8
    need mypy mypy
fi
if [[ $1 == all ]]; then
    need nft nftables
    need nats-server nats-server
    need haproxy haproxy
    need curl curl
    need chromium chromium
    need /usr/lib/wine/wine64 wine64
    need lintian lintian
    need rpmlint rpmlint
    need systemd-nspawn systemd-container
    need /usr/bin/qemu-aarch64-static qemu-user-static
    need aarch64-linux-gnu-gcc gcc-aarch64-linux-gnu libc6-dev-arm64-cross
fi

# A new Debian or Ubuntu installs updates by itself when it starts, and holds apt's locks for some minutes. apt can wait
# by itself (DPkg::Lock::Timeout), but then it does not say who holds them.
apt() { # ARGUMENT OF apt-get..
    local errors said='' holder end=$((SECONDS + 1800))
    until errors=$(LC_ALL=C apt-get -qq "$@" 2>&1 >/dev/null 9<&-); do
        holder=$(grep -m 1 -E 'Could not get lock|Unable to (lock|acquire)' <<<"$errors")
        if [[ -z $holder ]] || ((SECONDS > end)); then
            echo "$errors" >&2
            return 1
        fi
        [[ $holder == "$said" ]] || echo "tests: waiting for apt's lock. ${holder#E: }" >&2
        said=$holder
        sleep 2
    done
}

# Ubuntu has split resource-agents.
use_names_of_this_system() {
    local index
    for index in "${!packages[@]}"; do
        if [[ ${packages[index]} == resource-agents && -n $(apt-cache show resource-agents-base 2>/dev/null) ]]; then
            packages[index]=resource-agents-base
            packages+=(resource-agents-extra)
        fi
    done
}

disable_units_of() { # PACKAGE..
    local unit scope
    unset SYSTEMD_OFFLINE
    for unit in $(dpkg -L "$@" 2>/dev/null | grep -E '^(/usr)?/lib/systemd/(system|user)/[^/]+$'); do
        if [[ $unit == */user/* ]]; then scope=--global; else scope=--system; fi
        [[ -L $unit || $(systemctl $scope is-enabled "${unit##*/}" 2>/dev/null) != enabled ]] ||
            systemctl $scope --quiet disable "${unit##*/}"
    done
}

((${#packages[@]})) && ((EUID == 0)) && command -v apt-get >/dev/null || exit 0
fail() { echo "tests: could not install ${packages[*]}" >&2; exit 1; }
echo "tests: installing ${packages[*]}" >&2
# With SYSTEMD_OFFLINE, systemctl ignores a package's request to start, stop or restart a unit.
export DEBIAN_FRONTEND=noninteractive SYSTEMD_OFFLINE=1 NEEDRESTART_SUSPEND=1
apt update || fail
use_names_of_this_system
install=(install -y --no-install-recommends --no-upgrade --no-remove)
refused=()
# apt installs nothing if one package is unknown, or conflicts with one that is installed.
if apt-get --simulate "${install[@]}" "${packages[@]}" &>/dev/null; then
    install+=("${packages[@]}")
else
    for package in "${packages[@]}"; do
        if apt --simulate "${install[@]}" "$package"; then install+=("$package"); else refused+=("$package"); fi
    done
fi
# The line of an upgrade has the old version before the parenthesis.
mapfile -t new < <(LC_ALL=C apt-get --simulate "${install[@]}" | sed -nE 's/^Inst (\S+) \(.*/\1/p')
! command -v systemctl >/dev/null || trap 'disable_units_of "${new[@]}"' EXIT
# After a signal, the units are disabled only when apt has ended.
trap fail INT TERM HUP
apt "${install[@]}" || fail
packages=("${refused[@]}")
((${#refused[@]} == 0)) || fail
