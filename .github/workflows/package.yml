# Builds the artifact "release" for both architectures, and uses it as its users do. It publishes nothing.
name: Package

on:
  workflow_call:
    inputs:
      version:
        description: The version of the release. If it is empty, that of pom.xml is used.
        type: string
        default: ""

permissions:
  contents: read

env:
  VERSION: ${{ inputs.version }}

jobs:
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
      - run: release/build --native-only --out "$RUNNER_TEMP/native" ${VERSION:+"$VERSION"} -Dquarkus.native.container-build=true
      - name: Start it in the default base image of -Pnative,image
        run: |
          base=$(sed -n 's|.*<kvorum.image.native.base>\(.*\)</.*|\1|p' images/pom.xml)
          docker run --rm --user 1001 --volume "$RUNNER_TEMP/native:/opt/kvorum:ro" "$base" /opt/kvorum/bin/kvorum version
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
          KVORUM_REGISTRY=${KVORUM_REGISTRY:-ghcr.io/${GITHUB_REPOSITORY,,}}
          release/build --out "$RUNNER_TEMP/release" --native "amd64=$RUNNER_TEMP/native-amd64" --native "arm64=$RUNNER_TEMP/native-arm64"
          ${VERSION:+"$VERSION"} 2>&1 | tee "$RUNNER_TEMP/build.log"
        env:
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
      - run: sudo apt-get update -q && sudo apt-get install -y -q debian-archive-keyring debootstrap
      - run: e2e/harness/peers/build.sh e2e/harness/peers/bin suites
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: ${{ runner.temp }}/release
      # This also starts the native executable in the release's image. Each architecture has its own runner, so none is emulated.
      - run: .github/run-as-root e2e/release/check.py --allow-skip emulated "$RUNNER_TEMP/release"
