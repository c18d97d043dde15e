#!/usr/bin/env python3
"""Builds the previous release from the git history, and prints its folder. Its artifacts/packages has the packages.

Exit codes: 0 it is built, 2 the build has failed, 3 the git history lacks the release.
"""
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
import harness  # noqa: E402


def main() -> None:
    checkout = harness.check_out(harness.FORMER, [])
    packages = checkout / 'artifacts/packages'
    if not packages.is_dir():
        # A build that was interrupted must not count as done.
        unfinished = packages.with_name('unfinished')
        # The release is built as a user builds it, so a newer SDK or a new advisory cannot fail it.
        harness.run('dotnet', 'pack', checkout / 'src/Packages.slnf', '-c', 'Release', '-v', 'quiet',
                    '-p:QUORUM_CHECKS=0', '-o', unfinished)
        unfinished.rename(packages)
    print(checkout)


if __name__ == '__main__':
    main()
