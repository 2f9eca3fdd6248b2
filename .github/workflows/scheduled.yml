# Runs everything each week: the jobs of a pull request, and the long version of every step with a new seed.
name: Scheduled

on:
  schedule:
    - cron: "17 1 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  short:
    uses: ./.github/workflows/ci.yml

  # The runner lists the steps, so that a new one cannot be left out.
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - id: list
        shell: bash
        run: |
          steps=$(e2e/ci --long --list-steps | jq --raw-input --null-input --compact-output '[inputs]')
          echo "steps=$steps" >>"$GITHUB_OUTPUT"

  long:
    name: ${{ matrix.step }}
    needs: plan
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      max-parallel: 8
      matrix:
        step: ${{ fromJSON(needs.plan.outputs.steps) }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - if: matrix.step == 'operator-native'
        uses: graalvm/setup-graalvm@v1
        with:
          distribution: mandrel
          java-version: "25"
          github-token: ${{ github.token }}
      - uses: ./.github/actions/setup
        with:
          cache: ${{ startsWith(matrix.step, 'operator-') && 'long-kubernetes' || 'long' }}
      - run: .github/run-as-root .ci/run --logs "$RUNNER_TEMP/logs" --long --steps "$STEP"
        env:
          STEP: ${{ matrix.step }}
          SEED: ${{ github.run_id }}
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-long-${{ matrix.step }}-${{ github.run_attempt }}
          path: ${{ runner.temp }}/logs
          retention-days: 14
