#!/usr/bin/env bash
# Builds quorum-gateway as one file, with Native AOT. The file needs the C library of the machine that builds it, or a
# newer one, and no .NET.
#
#   deploy/build-gateway.sh [DIRECTORY [PLATFORM]]    writes DIRECTORY/quorum-gateway; default: artifacts/gateway
#
# Needs the .NET SDK and clang (Debian: apt-get install clang). PLATFORM is as for deploy/build.sh.
set -euo pipefail
cd "$(dirname "$0")/.."
fail() { echo "build-gateway: $*" >&2; exit 1; }

target=${1:-artifacts/gateway}
case ${2:-$(uname -m)} in
    x86_64 | linux-x64) platform=linux-x64 ;;
    aarch64 | linux-arm64) platform=linux-arm64 ;;
    *) fail "no compiler for ${2:-$(uname -m)} is known" ;;
esac
command -v dotnet >/dev/null || fail "the .NET SDK is missing: https://dot.net"
command -v clang >/dev/null || fail "clang is missing. Debian: apt-get install clang"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# As in deploy/build.sh.
export PathMap=$PWD=/_
packages=${NUGET_PACKAGES:-$HOME/.nuget/packages}
if [[ $packages == *' '* ]]; then
    mkdir -p "$packages"
    ln -s "$packages" "$work/nuget"
    export NUGET_PACKAGES=$work/nuget
fi
mkdir -p artifacts
flock -o artifacts dotnet publish src/Quorum.Managed.Gateway -c Release -r "$platform" -p:GatewayAhead=true \
    -o "$work" -v quiet -nologo --artifacts-path artifacts/ahead ||
    fail "the compiler failed"
mkdir -p "$target"
install -m 0755 "$work/quorum-gateway" "$target/quorum-gateway"
echo "$target/quorum-gateway: $(stat -c %s "$target/quorum-gateway") bytes"
