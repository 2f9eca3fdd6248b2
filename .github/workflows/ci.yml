name: CI

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
    inputs:
      version:
        description: The version of the release that is built. If it is empty, that of pom.xml is used.
        type: string
        default: ""

permissions:
  contents: read

concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  lane:
    name: ${{ matrix.lane }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60 # A test of the runner compares each lane's estimate with this.
    strategy:
      fail-fast: false
      matrix:
        lane: [unit, integration, compatibility, reliability, tools, kubernetes, packaging, extended, operator-1, operator-2, operator-3, operator-4, operator-5, operator-6]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade suite builds the last release from the history.
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          cache: ${{ startsWith(matrix.lane, 'operator-') && 'operator' || matrix.lane }}
      - run: .github/run-as-root .ci/run --logs "$RUNNER_TEMP/logs" ${{ matrix.lane }}
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.lane }}-${{ github.run_attempt }}
          path: ${{ runner.temp }}/logs
          retention-days: 14

  # arm64 reorders memory accesses that amd64 keeps in order, which no emulator on amd64 shows.
  arm64:
    name: unit tests and histories on arm64
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          cache: arm64
      - run: .github/run-as-root .ci/run --logs "$RUNNER_TEMP/logs" test histories
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-arm64-${{ github.run_attempt }}
          path: ${{ runner.temp }}/logs
          retention-days: 14

  # The image has no Java, curl, wget or CAs. Only this job downloads the pinned JDK itself.
  no-jdk:
    name: the README's first commands without Java
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 40
    container:
      image: debian:12-slim
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: useradd --create-home contributor && chown -R contributor .
      - run: |
          runuser --user contributor -- ./kvorum up >up.log &
          until grep -s 'put hello' up.log; do kill -0 $!; sleep 1; done
          runuser --user contributor -- ./kvorum put hello world
          kill $!
          wait
      - run: runuser --user contributor -- ./mvnw test

  # The image has no Maven and the job no cache, so mvnw has to download everything, as on a contributor's first day.
  only-a-jdk:
    name: the README's test command with only JDK ${{ matrix.jdk }}
    strategy:
      fail-fast: false
      matrix:
        jdk: [25, 26, 27]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container:
      image: eclipse-temurin:${{ matrix.jdk }}-jdk
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: useradd --create-home contributor && chown -R contributor .
      - run: runuser --user contributor -- ./mvnw -B --no-transfer-progress test
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-only-jdk-${{ matrix.jdk }}-${{ github.run_attempt }}
          path: "**/target/surefire-reports"
          retention-days: 14

  # The suite docker uses base images of its own. This job uses those of the Dockerfile, and a current Docker.
  only-docker:
    name: the README's commands for Docker and kind
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60 # It includes a native build.
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: docker compose up --build --detach --wait
      - run: docker compose exec m1 kvorum put hello world
      - run: curl --fail --retry 30 --retry-delay 2 --retry-all-errors http://127.0.0.1:2382/console/
      - uses: azure/setup-helm@v4
      - uses: helm/kind-action@v1
        with:
          cluster_name: kind
      - run: bash -ex <(grep -E '^(docker build|kind load|helm install) ' README.md)
      - run: kubectl apply -f charts/examples/laptop.yaml && kubectl wait kvc --all --for=condition=Ready --timeout=5m
      - name: Run a cluster on the native image
        run: |
          sed -e 's/name: demo/name: native/' -e 's|^spec:|&\n  image: {repository: kvorum/kvorum-native}|' charts/examples/laptop.yaml | kubectl apply -f -
          kubectl wait kvc/native --for=condition=Ready --timeout=5m
      - if: failure()
        run: docker compose logs

  package:
    uses: ./.github/workflows/package.yml
    with:
      version: ${{ inputs.version }}

  native:
    name: native executable
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          cache: native
      - uses: actions/download-artifact@v4
        with:
          name: native-amd64
          path: ${{ runner.temp }}/kvorum-native
      - run: chmod +x "$RUNNER_TEMP"/kvorum-native/bin/* # An artifact has no file modes.
      - run: .github/run-as-root .ci/run --logs "$RUNNER_TEMP/logs" --skip earlier compatibility reliability tools clients backup mixed faults soak
        env:
          KVORUM_BIN: ${{ runner.temp }}/kvorum-native/bin/kvorum
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-native-${{ github.run_attempt }}
          path: ${{ runner.temp }}/logs
          retention-days: 14
