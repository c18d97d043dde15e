#!/usr/bin/env bash
# Attaches the files of deploy/release.sh to a tag on GitHub, and then downloads and checks what the release has. It can
# be repeated after a failure. A published release is never changed: people may have its files already, and a later build
# may have another SDK.
#
#   deploy/attach.sh TAG FILES PUBLISHED    FILES: the folder of deploy/release.sh; PUBLISHED: where the download goes
#
# Needs GitHub's gh, and its GH_TOKEN.
set -euo pipefail
fail() { echo "attach: $*" >&2; exit 1; }

(($# == 3)) || fail "give a tag, the folder of deploy/release.sh, and a folder for the download"
tag=$1 published=$3
[[ -f $2/SHA256SUMS ]] || fail "$2 has no SHA256SUMS: run deploy/release.sh"
files=("$2/SHA256SUMS")
while read -r _ name; do files+=("$2/$name"); done <"$2/SHA256SUMS"

# A draft, so that nobody sees half a release.
if ! gh release view "$tag" >/dev/null 2>&1; then
    [[ $tag == *-* ]] && prerelease=true || prerelease=false
    runtime=$(grep -hs '^Runtime: ' "$2"/*.licences.txt | sort -u | cut -d ' ' -f 2-) || :
    notes="See CHANGELOG.md.${runtime:+ The native programs contain $runtime.}"
    gh release create "$tag" --draft --verify-tag --prerelease="$prerelease" --title "$tag" --notes "$notes"
fi
is_draft=$(gh release view "$tag" --json isDraft --jq .isDraft)
[[ $is_draft != true ]] || gh release upload "$tag" --clobber "${files[@]}"
gh release download "$tag" --dir "$published" --clobber
(cd "$published" && sha256sum --check --quiet SHA256SUMS) || fail "the files of $tag do not match its SHA256SUMS"
[[ $is_draft != true ]] || gh release edit "$tag" --draft=false
