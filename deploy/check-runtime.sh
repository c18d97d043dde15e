#!/usr/bin/env bash
# Fails when the .NET SDK would compile a runtime into the programs whose thread pool can lose a work item, so that an
# awaited call hangs (https://github.com/dotnet/runtime/issues/121608). 10.0.0 has this fault. 10.0.12 is the oldest one
# in which we have seen the fix.
#
#   deploy/check-runtime.sh [--warn]    --warn: says so and succeeds, for builds that are not released
set -euo pipefail
cd "$(dirname "$0")/.."
needed=10.0.12
runtime=$(dotnet msbuild src/Quorum.Managed.Protocol -getProperty:BundledNETCoreAppPackageVersion) ||
    { echo "runtime: dotnet does not name its runtime. Install the newest .NET 10 SDK: https://dot.net" >&2; exit 1; }
[[ $runtime =~ ^[0-9.]+$ ]] && printf '%s\n' "$needed" "$runtime" | sort --version-sort --check=quiet && exit 0
echo "runtime: ${1:+warning: }this SDK has .NET $runtime. Before $needed the thread pool may lose a work item, and a" \
    "program then hangs. For a cluster in production, build with the newest .NET 10 SDK: https://dot.net" >&2
[[ ${1-} == --warn ]]
