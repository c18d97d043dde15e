# Each suite of tests/runner/lanes.txt, on a machine of its own. This has never run: see deploy/README.md.
name: All tests
on:
  schedule:
    - cron: '47 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        suite: [ci, builds, mutants, faults, clusters, versions, nodes, old-nodes, containers, former, sid]
    continue-on-error: ${{ matrix.suite == 'sid' }} # Debian sid changes every day.
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
        env:
          # An empty folder. In the default folder, global.json would choose the runner's own, older SDK.
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - run: sudo --preserve-env=GITHUB_ACTIONS,DOTNET_ROOT .github/prepare-runner.sh
      # Tests on real clusters need root. The .NET SDK is where setup-dotnet has put it.
      # Each run has random input of its own, and prints its seed.
      - run: >-
          sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" QUORUM_CHECKS=1 "QUORUM_SEED=$((RANDOM << 15 | RANDOM))"
          bash tests/run.sh ${{ matrix.suite }}
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v7
        with:
          name: tests-${{ matrix.suite }}
          path: |
            artifacts/tests
            artifacts/nodes
