# Makes the release of a tag vVERSION, attaches its files to the tag, and publishes the NuGet packages. After a failure,
# run it again. This has never run: see deploy/README.md.
name: Release
on:
  push:
    tags: ['v*']
permissions: {}
jobs:
  release:
    runs-on: ubuntu-24.04 # deploy/release.sh checks that the programs still run with the C library of RHEL 9.
    timeout-minutes: 90
    permissions:
      contents: write # the files of the tag
      id-token: write # attestations and trusted publishing
      attestations: write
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
      - run: sudo apt-get update
      - run: sudo apt-get install -y clang lld rpm libquorum-dev gcc-aarch64-linux-gnu libc6-dev-arm64-cross
      - run: deploy/release.sh "${GITHUB_REF_NAME#v}" artifacts/release
      - uses: actions/attest@v4
        with:
          subject-checksums: artifacts/release/SHA256SUMS
      - run: deploy/attach.sh "$GITHUB_REF_NAME" artifacts/release artifacts/published
        env:
          GH_TOKEN: ${{ github.token }}
      # A key that is valid for an hour, for this workflow of this repository: nuget.org calls it trusted publishing.
      - uses: NuGet/login@v1
        id: nuget
        with:
          user: ${{ vars.NUGET_USER }}
      # The files of the tag, which an earlier run may have built. The symbols have their own push, because
      # --skip-duplicate also skips the symbols of a package that is already there.
      - run: |
          feed=(--source https://api.nuget.org/v3/index.json --api-key "$KEY" --skip-duplicate)
          dotnet nuget push 'artifacts/published/*.nupkg' "${feed[@]}" --no-symbols
          dotnet nuget push 'artifacts/published/*.snupkg' "${feed[@]}"
        env:
          KEY: ${{ steps.nuget.outputs.NUGET_API_KEY }}
