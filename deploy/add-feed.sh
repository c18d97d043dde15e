#!/usr/bin/env bash
# Lets the projects in a folder take the libraries of this clone as NuGet packages. Run it again for a new release.
#
#   deploy/add-feed.sh FOLDER
#
# It packs the libraries into FOLDER/quorum-packages, and adds that feed to FOLDER/nuget.config. NuGet then takes our
# packages from that feed alone, and all others from the feeds that it used before. Needs only the .NET SDK.
set -euo pipefail
[[ $# == 1 && -d $1 ]] || { echo "usage: $0 FOLDER    (the folder of your project or solution)" >&2; exit 64; }
folder=$(realpath -- "$1")
cd "$(dirname "$0")/.."
dotnet run --project deploy/AddFeed --artifacts-path "$PWD/artifacts/add-feed" -p:RunAnalyzers=false -- "$folder"
deploy/pack.sh "$folder/quorum-packages" libraries
echo "The packages are in $folder/quorum-packages. Commit that folder and the NuGet configuration."
