# What every change must pass, on both processors, and on Windows and macOS. This has never run: see deploy/README.md.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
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
      - run: sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" bash .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: tests-${{ matrix.runner }}
          path: artifacts/tests
  desktop:
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-latest, macos-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - run: dotnet test tests/Quorum.Managed.Desktop.Tests
      # The commands of docs/install.md.
      - run: dotnet new console -o ../service
      - run: dotnet run --project deploy/AddFeed -- ../service
      - run: dotnet pack src/Libraries.slnf -c Release -o ../service/quorum-packages
