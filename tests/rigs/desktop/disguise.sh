#!/usr/bin/env bash
# Copies a project's output, and makes our assemblies in the copy believe that they do not run on Linux. Their calls of
# OperatingSystem.IsLinux become calls of IsMacOS, whose name is as long. So the product needs no switch for its tests.
#
#   tests/rigs/desktop/disguise.sh FOLDER COPY
set -euo pipefail
[[ $# == 2 && -d $1 ]] || { echo "usage: $0 FOLDER COPY    (FOLDER: the output of Desktop.Tests)" >&2; exit 64; }
mkdir -p "$2"
cp -R "$1/." "$2"
export LC_ALL=C
sed -i 's/IsLinux\x00/IsMacOS\x00/g' "$2"/[Qq]uorum*.dll "$2/Partition.dll"
grep -q IsMacOS "$2/Quorum.Managed.Desktop.Tests.dll" || { echo "disguise: nothing was replaced" >&2; exit 1; }
