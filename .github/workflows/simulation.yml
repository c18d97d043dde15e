# New seeds of the simulation each night. This has never run: see deploy/README.md.
name: Simulation
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  simulate:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
        env:
          # An empty folder. In the default folder, global.json would choose the runner's own, older SDK.
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      # Each run has seeds of its own. The log of a failure has the command that replays it.
      - run: QUORUM_CHECKS=1 tests/simulate.sh "$((GITHUB_RUN_NUMBER % 20000 * 100000))" 30000
