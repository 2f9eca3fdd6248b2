name: Release

# A tag is the bare version, such as 1.2.3 or 1.2.3-rc.1, because krew's manifest expects the files at KVORUM_URL/VERSION/.
on:
  push:
    tags: ["[0-9]+.[0-9]+.[0-9]+", "[0-9]+.[0-9]+.[0-9]+-*"]

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

env:
  VERSION: ${{ github.ref_name }}

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  # native-image cannot cross-compile, so each architecture's executable is built on a runner of its own.
  native:
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      # The builder image has an older glibc than the runner, so the executable runs on older systems too.
      - run: release/build --native-only --out "$RUNNER_TEMP/native" "$VERSION" -Dquarkus.native.container-build=true
      - uses: actions/upload-artifact@v4
        with:
          name: native-${{ matrix.arch }}
          path: ${{ runner.temp }}/native
          if-no-files-found: error
          overwrite: true

  build:
    needs: native
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    defaults:
      run:
        shell: bash # With this, a pipeline fails when any of its commands does.
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # release/build clones this repository.
          persist-credentials: false
      # A release is built without caches, so that no other run can influence its files.
      - uses: ./.github/actions/setup
      - run: sudo apt-get update -q && sudo apt-get install -y -q debian-archive-keyring
      - uses: actions/download-artifact@v4
        with:
          pattern: native-*
          path: ${{ runner.temp }}
      - run: >-
          release/build --out "$RUNNER_TEMP/release" --native "amd64=$RUNNER_TEMP/native-amd64" --native "arm64=$RUNNER_TEMP/native-arm64"
          "$VERSION" 2>&1 | tee "$RUNNER_TEMP/build.log"
        env:
          DEBIAN_MIRROR: https://deb.debian.org/debian
          DEBIAN_SECURITY_MIRROR: https://deb.debian.org/debian-security
          KVORUM_URL: ${{ github.server_url }}/${{ github.repository }}/releases/download
          KVORUM_REGISTRY: ${{ vars.KVORUM_REGISTRY }}
          DEBFULLNAME: ${{ vars.DEBFULLNAME }}
          DEBEMAIL: ${{ vars.DEBEMAIL }}
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: ${{ runner.temp }}/release
          if-no-files-found: error
          overwrite: true
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-release-${{ github.run_attempt }}
          path: ${{ runner.temp }}/*.log
          retention-days: 14

  check:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: azure/setup-helm@v4
      - run: sudo apt-get update -q && sudo apt-get install -y -q debian-archive-keyring
      - run: e2e/peers/build.sh e2e/peers/bin suites
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: ${{ runner.temp }}/release
      - run: .github/run-as-root e2e/release/check.py "$RUNNER_TEMP/release"

  # Only this job may write to the repository, and it runs none of the project's code.
  draft:
    needs: [test, check]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: sha256sum --check --quiet --strict SHA256SUMS
      # The files of a GitHub release cannot be in folders.
      - run: tar --create --gzip --remove-files --file "kvorum-$VERSION-maven.tar.gz" maven
      - run: gh release create "$VERSION" --draft --verify-tag --prerelease="$PRERELEASE" --title "Kvorum $VERSION" --notes-file RELEASE-NOTES.md ./*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
