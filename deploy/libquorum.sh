#!/usr/bin/env bash
# Builds a libquorum.so.5 for programs in C, Rust, Go or Python, compiled with Native AOT from this project's C#.
# The file needs only glibc, at least as new as this machine's. docs/from-libquorum.md says how to use it.
#
#   deploy/libquorum.sh [DIRECTORY [PLATFORM]]    default: artifacts/libquorum, this platform
#
# Writes DIRECTORY/libquorum.so.5, its symbols libquorum.so.5.dbg, and the link libquorum.so.
#
# Needs the .NET SDK, clang and lld (Debian: apt-get install clang lld). PLATFORM linux-arm64 on x86-64 also needs
# gcc-aarch64-linux-gnu and libc6-dev-arm64-cross.
set -euo pipefail
fail() { echo "libquorum: $*" >&2; exit 1; }

target=$(realpath -m -- "${1:-$(dirname "$0")/../artifacts/libquorum}")
cd "$(dirname "$0")/.."
case ${2:-$(uname -m)} in
    x86_64 | linux-x64) platform=linux-x64 ;;
    aarch64 | linux-arm64) platform=linux-arm64 ;;
    *) fail "no compiler for ${2:-$(uname -m)} is known. Give linux-x64 or linux-arm64." ;;
esac
# In these directories the file would replace corosync's library, or be found before it, also by Pacemaker.
if [[ $target =~ ^(/usr(/local)?)?/lib(64|/[^/]+-linux-gnu)?$ ]]; then
    fail "every program of this machine would load the file from $target. Give a directory of its own."
fi
command -v dotnet >/dev/null || fail "the .NET SDK is missing: https://dot.net"
command -v clang >/dev/null || fail "clang is missing. Debian: apt-get install clang"
command -v ld.lld >/dev/null || fail "lld is missing. Debian: apt-get install lld"
mkdir -p "$target" || fail "cannot make the directory $target"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Paths of this machine stay out of the file, so that the same commit gives the same bytes.
export PathMap=$PWD=/_
# .NET calls the linker without quotes around the path of NuGet's packages. A link has no blank.
packages=${NUGET_PACKAGES:-$HOME/.nuget/packages}
if [[ $packages == *' '* ]]; then
    mkdir -p "$packages"
    ln -s "$packages" "$work/nuget"
    export NUGET_PACKAGES=$work/nuget
fi
# The scripts that compile share their files, so that each library is compiled once, and take turns.
mkdir -p artifacts
flock -o artifacts dotnet publish src/Quorum.Managed.Native -c Release -r "$platform" \
    -o "$work" -v quiet -nologo --artifacts-path artifacts/ahead ||
    fail "the compiler failed"
# install makes a new file, so a program that has the old one mapped keeps running.
install -m 0644 "$work"/libquorum.so.5{,.dbg} "$target"
# Linkers and some bindings ask for this name, and would silently get corosync's library.
ln -sf libquorum.so.5 "$target/libquorum.so"
echo "$target/libquorum.so.5: $(stat -c %s "$target/libquorum.so.5") bytes"
