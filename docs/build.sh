#!/usr/bin/env bash
# Builds the site into artifacts/site: the manual, the API and the wire. Every warning is an error, and every link to
# another page or heading of the site must lead somewhere. Takes the assemblies of a Release build, and builds those
# that are missing.
#
#   docs/build.sh [--serve]
set -euo pipefail
cd "$(dirname "$0")/.."
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

assemblies=()
for name in Quorum.Managed{,.Protocol,.Ipc,.Testing,.Hosting,.AspNetCore,.OpenTelemetry}; do
    assemblies+=("src/$name/bin/Release/net11.0/$name.dll")
    [[ -e ${assemblies[-1]} ]] || dotnet build "src/$name" -c Release -v quiet -nologo
done
dotnet tool restore >/dev/null
# docfx wants all pages below its settings, so the pages are gathered first.
stage=artifacts/site-source
log=$(mktemp)
trap 'rm -rf "$log" "$stage"' EXIT
rm -rf "$stage" artifacts/site
mkdir -p "$stage"
# The samples are shown with their files, and all others only as pages.
find samples deploy/nuget.config tests/Quorum.Managed.Hosting.Tests/Pages/OrderService.cs \
    -type f -not -path '*/bin/*' -not -path '*/obj/*' -exec cp --parents {} "$stage" \;
find docs protocol-docs benchmarks deploy/README.md tests/README.md tests/results.md tests/run.sh \
    src/Quorum.Managed.{Protocol,Ipc,Cli,Gateway}/README.md \
    tests/{Quorum.Managed.Simulation.Tests,compatibility,rigs/nodes}/README.md assets LICENSE ./*.md -type f \
    \( -name '*.md' -o -name '*.yml' -o -name '*.json' -o -name '*.py' -o -name '*.css' -o -name '*.js' \
    -o -name '*.svg' -o -name '*.png' -o -name run.sh -o -name LICENSE \) -not -path '*/bin/*' -not -path '*/obj/*' \
    -exec cp --parents {} "$stage" \;
cp docs/docfx.json "$stage/docfx.json"
python3 docs/gather-assemblies.py "$stage/assemblies" "${assemblies[@]}"
dotnet docfx "$stage/docfx.json" --warningsAsErrors >"$log" 2>&1 || { grep -E 'warning|error' "$log" >&2; exit 1; }
python3 docs/check-links.py artifacts/site
echo "docs: artifacts/site"
[[ ${1-} != --serve ]] || dotnet docfx serve artifacts/site
