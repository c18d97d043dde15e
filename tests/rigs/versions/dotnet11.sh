#!/usr/bin/env bash
# Runs the libraries' tests on the runtime of .NET 11, also beside a real corosync. It needs a Release build.
#
# The runtime comes from Microsoft's packages on your NuGet feeds, and is kept in artifacts. The tests are the
# assemblies for net10.0, as our packages are.
set -euo pipefail
cd "$(dirname "$0")/../../.."
version=11.0.0
root=$PWD/artifacts/dotnet-$version
frameworks=(Microsoft.NETCore.App Microsoft.AspNetCore.App)

get_runtime() {
    local platform name package downloads=''
    platform=linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')
    rm -rf "$root"
    mkdir -p "$root"/{get,host/fxr/$version}
    for name in "${frameworks[@]}"; do
        downloads+="<PackageDownload Include='$name.Runtime.$platform' Version='[$version]' />"
    done
    echo "<Project Sdk='Microsoft.NET.Sdk'><ItemGroup>$downloads</ItemGroup></Project>" >"$root/get/get.csproj"
    dotnet restore "$root/get" --packages "$root/get/packages" -v quiet
    for name in "${frameworks[@]}"; do
        package=$root/get/packages/${name,,}.runtime.$platform/$version/runtimes/$platform
        mkdir -p "$root/shared/$name/$version"
        find "$package" -maxdepth 3 -type f -exec mv -t "$root/shared/$name/$version" {} +
    done
    mv "$root/shared/Microsoft.NETCore.App/$version/libhostfxr.so" "$root/host/fxr/$version"
    rm -r "$root/get"
    # No package has the command dotnet. It only loads the newest libhostfxr.so beside it, so that of the SDK will do.
    cp "$(command -v dotnet)" "$root"
}

run_tests() { # FILTER PROJECT..
    local name assemblies=()
    for name in "${@:2}"; do
        assemblies+=("tests/Quorum.Managed.$name/bin/Release/net10.0/Quorum.Managed.$name.dll")
    done
    # The tests refuse to run on another runtime than the variable names.
    QUORUM_TEST_RUNTIME=${version%%.*} dotnet test --logger 'console;verbosity=detailed' "${assemblies[@]}" \
        --filter "Category!=Rare&($1)" -- RunConfiguration.DotNetHostPath="$root/dotnet" RunConfiguration.MaxCpuCount=1
}

[[ -x $root/dotnet ]] || get_runtime
status=0
run_tests 'Category=Quick|Category!=Slow' {Protocol.,Ipc.,,Testing.,Hosting.}Tests || status=$?
run_tests 'Category=Quick|Name=Faults_never_make_two_leaders' Interop.Tests || status=$?
exit $status
