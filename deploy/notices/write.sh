#!/usr/bin/env bash
# Prints the licences of a program that is compiled with Native AOT. src/Notices.targets puts this text into the program
# itself, so that each copy has it. deploy/notices.sh reads it from there.
#
#   deploy/notices/write.sh [--static PLATFORM] PACK..
#
# PACK is the folder of a NuGet package of .NET's runtime. With --static, the program also contains this machine's glibc
# for linux-x64 or linux-arm64.
set -euo pipefail
fail() { echo "notices: $*" >&2; exit 1; }
here=$(dirname "$0")
heading() { printf '\n== %s ==\n\n' "$1"; }

# Prints the name and the version of the source package that the linker's libc.a was built from.
source_of_glibc() { # PLATFORM
    local compiler=clang archive package
    [[ $1 != linux-arm64 || $(uname -m) == aarch64 ]] || compiler=aarch64-linux-gnu-gcc
    archive=$(realpath -e "$($compiler -print-file-name=libc.a)") || fail "$compiler finds no libc.a"
    if package=$(dpkg-query --search "$archive" 2>/dev/null); then
        # A package for cross compilers has a source of its own, and names glibc's in Built-Using.
        # shellcheck disable=SC2016
        dpkg-query --show --showformat='${Built-Using}, ${source:Package} (= ${source:Version})' "${package%: *}" |
            grep -oE '\bglibc \(= [^)]+\)' | head -n 1
    elif package=$(rpm --query --file --queryformat='%{VERSION}-%{RELEASE}' "$archive" 2>/dev/null); then
        echo "glibc (= $package)"
    else
        echo "glibc (= $(getconf GNU_LIBC_VERSION | cut -d ' ' -f 2))"
    fi
}

glibc=''
if [[ ${1-} == --static ]]; then
    glibc=$(source_of_glibc "${2-}") || fail "the version of glibc is not known"
    shift 2
fi
(($#)) || fail "give the folder of .NET's runtime package"

# A package's folder is named after its version. deploy/release.sh and deploy/attach.sh repeat the line of the runtime.
printf '\nLicences of this file\n\nRuntime: .NET %s\n' "$(basename "$1")"
heading Quorum.Managed
cat "$here/../../LICENSE"
heading "Other projects"
cat "$here/components.txt"
if [[ -n $glibc ]]; then
    heading "The GNU C Library"
    cat <<END
This file is linked statically with the GNU C Library, Copyright (C) Free Software Foundation, Inc. and others, under
the GNU Lesser General Public License, version 2.1 or later. The library was not changed.

Source package: $glibc
Distribution: $(sed -n 's/^PRETTY_NAME="\?\([^"]*\)"\?$/\1/p' /etc/os-release)

The distribution has that source (Debian: https://snapshot.debian.org/package/glibc/, Ubuntu:
https://launchpad.net/ubuntu/+source/glibc). To link this program with another glibc, install that one, and run
deploy/build.sh in the sources of Quorum.Managed. The file also has parts of GCC's runtime library, under the GCC
Runtime Library Exception.

END
    for notices in /usr/share/doc/libc6/copyright /usr/share/licenses/glibc/LICENSES; do
        [[ ! -f $notices ]] || cat "$notices"
    done
    heading "GNU Lesser General Public License 2.1"
    cat "$here/LGPL-2.1.txt"
fi
for pack; do
    heading "Projects within $(basename "$(dirname "$pack")") $(basename "$pack")"
    tr -d '\r' <"$pack/THIRD-PARTY-NOTICES.TXT"
done
printf '\nEnd of the licences\n'
