# Fails if a library of the store or the operator has a published vulnerability.
name: Scan

on:
  schedule:
    - cron: "43 4 * * 1"
  workflow_dispatch:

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
      - uses: google/osv-scanner-action/osv-scanner-action@v2.3.0
        with:
          scan-args: --lockfile=target/bom.json
