# Fails if a dependency of the store, the operator or the Java libraries has a published vulnerability, or if the newest GraalVM builder rejects the store.
name: Scan

on:
  schedule:
    - cron: "43 4 * * 1"
  workflow_dispatch:
  workflow_call:
    inputs:
      libraries-only: {type: boolean, default: false}

permissions:
  contents: read

jobs:
  libraries:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      # As in release/build, Maven writes the SBOM, so it has the versions that are shipped.
      - run: >-
          ./mvnw -B --no-transfer-progress -Dmaven.test.skip -Dkvorum.aot.skip package
          org.cyclonedx:cyclonedx-maven-plugin:2.9.1:makeAggregateBom -DoutputFormat=json -DincludeProvidedScope=false
      # The published Java libraries have further dependencies, and an older protobuf.
      - run: >-
          release/maven.sh target/maven -Dmaven.javadoc.skip
          org.cyclonedx:cyclonedx-maven-plugin:2.9.1:makeAggregateBom -DoutputFormat=json -DincludeProvidedScope=false
      # The scanner fails if it finds no library in the file. Its GitHub action would report success then.
      - run: |
          for sbom in target/bom.json target/library/bom.json; do
            go run github.com/google/osv-scanner/v2/cmd/osv-scanner@v2.3.8 scan source --no-ignore --lockfile="$sbom"
          done

  newest-builder:
    if: ${{ !inputs.libraries-only }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          check-latest: true # A builder refuses a JDK that is older than itself.
      - run: ./mvnw -B --no-transfer-progress -DskipTests -Dkvorum.aot.skip -pl store/native -am package
      - run: store/native/analyze
        env:
          BUILDER_VERSION: RELEASE
