#!/usr/bin/env bash
# Prepares one of GitHub's Ubuntu runners for the tests. Run it there as root, and on no machine that you keep.
set -euo pipefail
[[ ${GITHUB_ACTIONS-} == true ]] || { echo "prepare-runner: this is only for GitHub's runners" >&2; exit 2; }

# Ubuntu 24.04 restricts the user namespaces of other users than root, which the tests of containers need.
restriction=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
[[ ! -e $restriction ]] || echo 0 >$restriction

# Tests run programs of the checkout and of .NET as other users, so these users must get through each folder above them.
for folder in "$PWD" "${DOTNET_ROOT:?}"; do
    while [[ $folder != / ]]; do
        chmod o+x "$folder"
        folder=$(dirname "$folder")
    done
done
