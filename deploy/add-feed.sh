#!/usr/bin/env bash
# Lets the projects in a folder take the libraries of this clone as NuGet packages. Run it again for a new release.
#
#   deploy/add-feed.sh FOLDER
#
# It packs the libraries into FOLDER/quorum-packages, and adds that feed to FOLDER/nuget.config. NuGet then takes our
# packages from that feed alone, and all others from the feeds that it used before. The last line of the output
# is the command that adds the package. Needs Linux and the .NET SDK. On another system it changes nothing, and prints
# two commands that do the same.
set -euo pipefail
[[ $# == 1 && -d $1 ]] || { echo "usage: $0 FOLDER    (the folder of your project or solution)" >&2; exit 64; }
if [[ $(uname) != Linux ]]; then
    # In Git Bash, pwd -W prints the path that programs for Windows understand.
    folder=$(CDPATH='' cd -- "$1" && { pwd -W 2>/dev/null || pwd; })
    cat >&2 <<END
This script needs Linux, and has changed nothing. On Windows and macOS, run these commands in the clone:
dotnet run --project deploy/AddFeed -- "$folder"
dotnet pack src/Libraries.slnf -c Release -o "$folder/quorum-packages"
END
    exit 1
fi
folder=$(realpath -- "$1")
cd "$(dirname "$0")/.."
status=0
dotnet run --project deploy/AddFeed --artifacts-path "$PWD/artifacts/add-feed" -- "$folder" || status=$?
case $status in
0) next=Commit ;;
3) next='A restore can still miss them: see the warnings above. Then commit' ;;
*) exit $status ;;
esac
echo "Building the packages. This takes about a minute, and longer on a busy machine."
deploy/pack.sh "$folder/quorum-packages" libraries
# The spellings that NuGet reads, in its order.
for config in nuget.config NuGet.config NuGet.Config; do [[ ! -f $folder/$config ]] || break; done
version=${QuorumVersion:-$(sed -n 's|.*>\([^<]*\)</QuorumVersion>.*|\1|p' Directory.Build.props)}
cat <<END
The packages are in $folder/quorum-packages. $next that folder and $config.
A Dockerfile needs these lines before "dotnet restore", or NuGet asks other feeds for our packages:
    COPY $config .
    COPY quorum-packages quorum-packages
To add the library or to upgrade it, run this in your project's folder. Our other packages need the same version.
    dotnet add package Quorum.Managed --version $version
END
