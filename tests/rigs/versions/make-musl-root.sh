#!/usr/bin/env bash
# Makes a root directory for a container whose C library is musl, with the quorum command published for musl in /q.
#
#   tests/rigs/versions/make-musl-root.sh DIRECTORY
#
# It has Debian's musl, and Debian's libstdc++ and libgcc, which want a few functions of glibc from
# tests/rigs/native/musl_shim.c. Needs musl-tools (Debian: apt-get install musl-tools) and the .NET SDK.
set -euo pipefail
fail() { echo "make-musl-root: $*" >&2; exit 1; }

root=$(realpath -m "${1:?give a directory}")
cd "$(dirname "$0")/../../.."
command -v musl-gcc >/dev/null || fail "musl-gcc is missing. Debian: apt-get install musl-tools"
rm -rf "$root"
mkdir -p "$root"/{lib,q,tmp,proc,dev,sys,etc,run,var}
# With the libraries of deploy/build.sh. With other settings they would be compiled again, and then its program too.
export PathMap=$PWD=/_
flock -o artifacts dotnet publish src/Quorum.Managed.Cli -c Release -r linux-musl-x64 --self-contained \
    -p:PublishReadyToRun=false -p:RunAnalyzers=false -o "$root/q" -v quiet -nologo --artifacts-path artifacts/ahead ||
    fail "the build failed"
loader=ld-musl-x86_64.so.1
cp -L "/lib/$loader" "$root/lib/"
ln -s $loader "$root/lib/libc.musl-x86_64.so.1"
for library in libstdc++.so.6 libgcc_s.so.1; do
    cp -L "$(gcc -print-file-name=$library)" "$root/lib/"
done
musl-gcc -D_GNU_SOURCE -shared -fPIC -nostdlib -Wl,-soname,ld-linux-x86-64.so.2 \
    -o "$root/lib/ld-linux-x86-64.so.2" tests/rigs/native/musl_shim.c
