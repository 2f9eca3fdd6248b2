#!/usr/bin/env bash
# Evaluates the alerts of a cluster and of the chart with promtool, as alerts.yaml describes.
# The rules come from the golden files, which other tests compare with what the operator and the chart produce.
set -euo pipefail
cd "$(dirname "$0")"
t=$(mktemp -d)
trap 'rm -rf "$t"' EXIT
sed -n '/^    groups:$/,$p' ../../../operator/core/src/test/resources/golden/monitors.yaml >"$t/cluster.yaml"
sed -n '/^  groups:$/,/^---$/{/^---$/!p}' ../../../charts/golden/full.yaml >"$t/chart.yaml"
cp alerts.yaml "$t"
promtool test rules "$t/alerts.yaml"
