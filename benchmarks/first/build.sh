#!/usr/bin/env bash
# Packs the libraries, and publishes Program.cs with them into artifacts/first: with the defaults of .NET, with
# ReadyToRun, and, if clang is installed, with Native AOT. benchmarks/run.sh calls it.
set -euo pipefail
cd "$(dirname "$0")/../.."
target=$PWD/artifacts/first

# NuGet keeps an old package if a new one has the same version, so these packages get a cache of their own.
rm -rf "$target"/{packages,work,installed,ready-to-run,native-aot} "$target"/cache/quorum.managed*
deploy/pack.sh "$target/packages" libraries

publish() { # FOLDER [arguments of dotnet publish]
    dotnet publish benchmarks/first -v quiet -o "$target/$1" --artifacts-path "$target/work/$1" \
        -p:RestoreAdditionalProjectSources="$target/packages" -p:RestorePackagesPath="$target/cache" "${@:2}"
}
publish installed
publish ready-to-run -p:PublishReadyToRun=true
! hash clang 2>/dev/null || publish native-aot -p:PublishAot=true
