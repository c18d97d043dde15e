#!/usr/bin/env bash
# Makes a folder with all that a release attaches, from the last commit: the packages for NuGet (deploy/pack.sh) with a
# bill of materials for each in CycloneDX's format, the programs and libquorum.so.5 as files that need no .NET, these
# files as .deb and .rpm (deploy/packages.sh), their licences as text, the symbols of libquorum.so.5, and the SHA-256 sums
# of all. Everything is built twice, in different folders, and compared. Then deploy/check-libquorum.sh runs the library.
#
#   deploy/release.sh VERSION [DIRECTORY [PROJECT..]]    default: artifacts/release, all projects
#
# The checkout must be clean, because packages name the commit that they were built from. CHANGELOG.md must have a section
# of the version. The repository's address is in Directory.Build.props, or in QUORUM_REPOSITORY_URL. With an address,
# packages link to its pages and debuggers get the sources there (Source Link); without one, the symbols have the sources.
# Needs git, unzip and what the three scripts need, and checks for these before it builds. DIRECTORY must be new or
# empty, and neither a mount point nor the current folder. It gets its files only when all are ready. Publishes nothing,
# and prints what is left to do.
#
# Run it twice: before and after the commit that puts the version into deploy/released.txt. The first run is a trial,
# and prints the commands for that commit. The second makes the files to publish, and prints the commands for the tag.
#
# What a release offers is promised. If src/*/PublicAPI.Unshipped.txt have entries, the script moves them to
# PublicAPI.Shipped.txt and stops, so that you can read the change and commit it. A pre-release promises nothing.
#
# The libraries must be built with the packages on record (src/*/packages.lock.json), except those whose version the .NET
# SDK chooses. QUORUM_UNLOCKED=1 leaves out that check.
set -euo pipefail
# The locale decides which letters a range has, and the order of the files in SHA256SUMS.
export LC_ALL=C
fail() { echo "release: $*" >&2; exit 1; }
# On standard error, because the output of the second build is discarded.
step() { printf 'release: [%d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*" >&2; }

version=${1-}
[[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$ ]] || fail "give a version, for example 1.2.0 or 1.2.0-rc.1"
target=$(realpath -m "${2:-artifacts/release}")
# A rename replaces the folder at the end. It cannot replace a mount point, and it would leave the caller's shell in a
# folder that is deleted.
inside="which cannot be replaced. Give a new folder inside it, such as ${target%/}/release"
[[ ! $target -ef . ]] || fail "$target is the current folder, $inside"
! mountpoint -q "$target" 2>/dev/null || fail "$target is a mount point, $inside"
shift $(($# < 2 ? $# : 2))
(($#)) || set -- Quorum.Managed{.Protocol,.Ipc,,.Hosting,.AspNetCore,.OpenTelemetry,.Testing,.Gateway,.Cli,.Native}
cd "$(dirname "$0")/.."
need() { # PROGRAM DEBIAN-PACKAGE
    command -v "$1" >/dev/null || fail "$1 is missing. Debian: apt-get install $2"
}
need git git
need unzip unzip
command -v dotnet >/dev/null || fail "the .NET SDK is missing: https://dot.net"
for project; do
    [[ -f src/$project/$project.csproj ]] || fail "src has no project $project. Give a name such as Quorum.Managed.Ipc"
done
[[ ! -e $target || (-d $target && -z $(ls -A "$target")) ]] ||
    fail "$target is not an empty folder: remove it, or give another one"
[[ -z $(git status --porcelain) ]] || fail "the checkout has changes: commit or remove them (git status)"
deploy/check-version.sh "$version" || fail "this version is taken"
grep -qE "^## ${version//./\\.}( |\$)" CHANGELOG.md ||
    fail "CHANGELOG.md has no section '## $version': write it there as '## $version (unreleased)', and commit that"
step "checking the public API"
if [[ $version != *-* ]]; then
    for new in src/*/PublicAPI.Unshipped.txt; do
        grep -q '^[^#]' "$new" || continue
        shipped=${new%/*}/PublicAPI.Shipped.txt
        # An entry that begins with *REMOVED* takes the one that it names off the record.
        entries=$(awk '/^[^#]/ { if (sub(/^\*REMOVED\*/, "")) delete api[$0]; else api[$0] }
            END { for (entry in api) print entry }' "$shipped" "$new" | LC_ALL=C sort)
        printf '#nullable enable\n%s\n' "$entries" >"$shipped"
        echo '#nullable enable' >"$new"
    done
    git diff --quiet ||
        fail "the new API was moved to PublicAPI.Shipped.txt: read git diff, commit it, and run this again"
fi
origin=$PWD commit=$(git rev-parse HEAD)
url=${QUORUM_REPOSITORY_URL:-$(sed -n 's|.*<QuorumRepositoryUrl[^>]*>\([^<]*\)<.*|\1|p' Directory.Build.props)}
if [[ " $* " =~ \.(Cli|Gateway|Native)\  ]]; then
    need clang clang
    need ld.lld lld
    need dpkg-deb dpkg
    need rpmbuild rpm
    if [[ $(uname -m) != aarch64 ]] && command -v aarch64-linux-gnu-gcc >/dev/null; then
        [[ -f $(aarch64-linux-gnu-gcc -print-file-name=libc.a) ]] ||
            fail "the C library for arm64 is missing. Debian: apt-get install libc6-dev-arm64-cross"
    fi
fi
if [[ " $* " == *" Quorum.Managed.Native "* ]]; then
    need nm binutils
    cc -E - <<<'#include <corosync/quorum.h>' &>/dev/null ||
        fail "libquorum.so.5 cannot be tested without cc and corosync's header. Debian: apt-get install gcc libquorum-dev"
fi
export CI=true QUORUM_CHECKS=1 QuorumVersion=$version QuorumRepositoryUrl=$url SOURCE_DATE_EPOCH
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
[[ -n $url ]] || export EmbedAllSources=true

work=$(mktemp -d) staged=''
trap 'rm -rf "$work" ${staged:+"$staged"}' EXIT
step "restoring the tools"
dotnet tool restore >"$work/tools.log" 2>&1 ||
    { cat "$work/tools.log" >&2; fail "the tools of .config/dotnet-tools.json cannot be restored. Is NuGet reachable?"; }
# Beside the target, so that one rename puts all files in place.
{ mkdir -p "${target%/*}/" && staged=$(mktemp -d "$target.unfinished.XXXXXX"); } 2>/dev/null ||
    fail "cannot make a folder in ${target%/*}/. Give a folder in a place where you may write"

# libquorum.so.5 is no NuGet package.
packed=()
for project; do [[ $project == *.Native ]] || packed+=("$project"); done
# What this machine can compile for, as in deploy/pack.sh.
platforms=(linux-x64)
if [[ $(uname -m) == aarch64 ]]; then
    platforms=(linux-arm64)
elif command -v aarch64-linux-gnu-gcc >/dev/null; then
    platforms+=(linux-arm64)
elif [[ " $* " == *" Quorum.Managed.Native "* ]]; then
    echo "release: no files for linux-arm64: gcc-aarch64-linux-gnu is missing" >&2
fi

# A restore rewrites a record that is stale. Its --locked-mode would fail with each monthly SDK.
check_records() { # PROJECT..
    local project record sdk='/"\(runtime\.[^"]*\)\?Microsoft\.\(NET\.ILLink\.Tasks\|DotNet\.ILCompiler\)": {/,/}/d'
    for project; do
        # The records have the version of Directory.Build.props, which a pre-release does not.
        env -u QuorumVersion dotnet restore "src/$project" -v quiet -nologo || fail "$project cannot be restored"
    done
    for record in src/*/packages.lock.json; do
        diff <(git show "HEAD:$record" | sed "$sdk") <(sed "$sdk" "$record") >&2 ||
            fail "$record does not have the packages that would be used:" \
                "run QUORUM_CHECKS=1 dotnet restore, and commit the file"
    done
}

build() { # NAME SOURCE TARGET PROJECT..
    local name=$1 target=$3 programs=$2/artifacts/programs project platform folder file
    step "$name: cloning the commit"
    git clone --quiet "$origin" "$2"
    cd "$2"
    [[ -z $url ]] || git remote set-url origin "$url.git"
    mkdir -p "$target"
    shift 3
    if [[ -z ${QUORUM_UNLOCKED-} ]]; then
        step "$name: checking the lock files"
        check_records "$@"
    fi
    if ((${#packed[@]} > 0)); then
        step "$name: making the NuGet packages"
        deploy/pack.sh "$target" "${packed[@]}"
    fi
    for platform in "${platforms[@]}"; do
        folder=$programs/$platform
        for project; do
            case $project in
            *.Cli) # Its package for a platform holds the static binary.
                mkdir -p "$folder"
                unzip -p "$target/$project.$platform.$version.nupkg" "tools/*/quorum" >"$folder/quorum"
                ;;
            *.Gateway)
                step "$name: compiling the gateway for $platform"
                deploy/build-gateway.sh "$folder" "$platform"
                ;;
            *.Native)
                step "$name: compiling libquorum.so.5 for $platform"
                deploy/libquorum.sh "$folder" "$platform"
                ;;
            esac
        done
        [[ -d $folder ]] || continue
        for file in "$folder"/*; do
            [[ ! -L $file ]] || continue
            # The pages promise glibc 2.34, as RHEL 9 has it.
            ! grep -aoE 'GLIBC_2\.(3[5-9]|[4-9][0-9])' "$file" >&2 ||
                fail "${file##*/} would need a newer glibc than 2.34: make the release on an older system"
            install "$file" "$target/${file##*/}-$version-$platform"
            [[ $file == *.dbg ]] || deploy/notices.sh "$file" >"$target/${file##*/}-$version-$platform.licences.txt"
        done
        step "$name: making the .deb and .rpm packages for $platform"
        QUORUM_PROGRAMS=$programs deploy/packages.sh "$target" "$platform"
    done
}
build "build 1 of 2" "$work/source" "$work/files" "$@"
(build "build 2 of 2" "$work/another/folder" "$work/again" "$@") >/dev/null
step "comparing the two builds"
diff -r "$work/files" "$work/again" || fail "two builds of the same commit differ"
if [[ " $* " == *" Quorum.Managed.Native "* ]]; then
    step "testing libquorum.so.5"
    command=$work/files/quorum-$version-${platforms[0]}
    [[ -e $command ]] || command=''
    deploy/check-libquorum.sh "$work/files/libquorum.so.5-$version-${platforms[0]}" "$command" ||
        fail "libquorum.so.5 does not work"
    for platform in "${platforms[@]:1}"; do
        echo "release: libquorum.so.5 for $platform was not run. On such a machine, run deploy/check-libquorum.sh" >&2
    done
fi

cd "$work/source"
for project; do
    step "writing the bill of materials of $project"
    [[ $project == *.Cli || $project == *.Gateway ]] && kind=Application || kind=Library
    dotnet tool run dotnet-CycloneDX "src/$project/$project.csproj" -o "$work/files" \
        -fn "$project.$version.cdx.json" -F Json \
        --set-name "$project" --set-version "$version" --set-type "$kind" >"$work/sbom.log" 2>&1 ||
        { cat "$work/sbom.log" >&2; fail "no bill of materials of $project"; }
done
step "checking the packages, and putting the files into $target"
for project in "${packed[@]}"; do
    unzip -p "$work/files/$project.$version.nupkg" "$project.nuspec" | grep -qF "commit=\"$commit\"" ||
        fail "$project.$version.nupkg does not name the commit $commit"
done
cp "$work/files"/* "$staged"
(cd "$work/files" && sha256sum -- *) >"$staged/SHA256SUMS"
chmod --reference="$work/files" "$staged"
# From here on, the files are kept whatever happens.
ready=$staged staged=''
mv --no-target-directory "$ready" "$target" ||
    fail "the files are complete, but cannot take the place of $target. They are in $ready"
echo "$target: $(wc -l <"$target/SHA256SUMS") files of $version, from $commit. Two builds gave the same bytes."
grep -hs '^Runtime: ' "$target"/*.licences.txt | sort -u | sed 's/^Runtime:/The native programs contain/' || :
# The packages link to the changelog of their tag, so the tagged commit must be one that no longer says "unreleased".
record="$version $(git rev-parse HEAD:src)"
if ! grep -qxF "$record" deploy/released.txt; then
    echo "This was a trial, because $version is not on record yet. Do not hand these files to anybody."
    echo "Check that ordinary programs cost no more than with the previous release:"
    echo "    sudo benchmarks/costs/run.py"
    echo "Then put the version on record, so that no other sources get it:"
    echo "    echo '$record' >>deploy/released.txt"
    echo "    sed -i 's/^## $version (unreleased)/## $version ($(date -u +%F))/' CHANGELOG.md"
    echo "    git commit -m 'Record $version' CHANGELOG.md deploy/released.txt"
    echo "Then remove $target, and run this script again."
    exit
fi
echo "Tag the commit:"
echo "    git tag -a v$version -m $version $commit"
if [[ -n $url ]]; then
    echo "    git push $url.git v$version"
else
    echo "Directory.Build.props has no QuorumRepositoryUrl, so the packages link to no pages."
fi
