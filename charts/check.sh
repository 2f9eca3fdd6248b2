#!/usr/bin/env bash
# check.sh [write]   lints the chart, compares what it renders with golden/, its CRDs with crds/, and the bundle for `kubectl apply` with what it gives now.
# store-tests/check.sh does the same for the chart kvorum-store.
# With "write" it writes them anew, for the reviewer to read. Needs helm (HELM, else on PATH).
set -euo pipefail
cd "$(dirname "$0")"
helm=${HELM:-helm}
command -v "$helm" >/dev/null || { echo "check.sh: helm is missing (HELM=/path/of/helm; e2e/kubernetes/k8s/build.sh makes one)" >&2; exit 1; }
t=$(mktemp -d)
trap 'rm -rf "$t"' EXIT
failed=0

compare() { # file, what it should be
	if [ "${mode:-}" = write ]; then
		mkdir -p "$(dirname "$1")"
		cp "$2" "$1"
	elif ! diff -u "$1" "$2"; then
		echo "check.sh: $1 is not what the chart renders; charts/check.sh write" >&2
		failed=1
	fi
}
template() { # chart settings...: without the empty line at the end of a document, which Helm 4.3 writes and 4.2 does not
	"$helm" template kvorum "$@" -n kvorum-system 2>"$t/err" | sed -z 's/\n\n*\n---\n/\n---\n/g; s/\n*$/\n/' || { cat "$t/err" >&2; exit 1; }
}
render() { template kvorum "$@"; }
refused() { # settings that the schema must not let pass
	if "$helm" template kvorum kvorum "$@" >/dev/null 2>&1; then
		echo "check.sh: accepted: $*" >&2
		failed=1
	fi
}

mode=${1:-}
"$helm" lint --strict kvorum >"$t/lint" 2>&1 || { cat "$t/lint" >&2; exit 1; }
for values in golden/*.values.yaml; do
	name=${values##*/}
	render -f "$values" >"$t/out"
	compare "golden/${name%.values.yaml}.yaml" "$t/out"
done
refused --set replicas=0
refused --set replicas=many
refused --set image.pullPolicy=Sometimes
refused --set image.repository=
refused --set 'watchNamespaces={Not_A_Name}'
refused --set injection.enabled=perhaps
refused --set injection.failurePolicy=fail
refused --set 'injection.dns.nameservers={kube-dns}'
refused --set 'injection.dns.searches={a b}'
refused --set console.port=80
refused --set unknown=1
refused --set restores.allowedSources=own
refused --set crds.update=perhaps
refused --set crds.unknown=true
refused --set commonLabels.number=1
refused --set 'extraEnv[0].value=nameless'

render --set restores.allowedSources=Own --show-only templates/deployment.yaml >"$t/out"
grep -A1 'name: KVORUM_RESTORE_SOURCES' "$t/out" | grep -q 'value: Own' || {
	echo "check.sh: restores.allowedSources does not reach the operator" >&2
	failed=1
}

cp -r kvorum "$t/connected"
chooses() { # expected architecture, those of the nodes, environment of the installed operator, settings...
	local arch nodes=
	for arch in $2; do nodes+="${nodes:+,}{\"metadata\": {\"labels\": {\"kubernetes.io/arch\": \"$arch\"}}}"; done
	printf '{{ define "kvorum.lookup" }} {"items": [%s], "spec": {"template": {"spec": {"containers": [{"env": [%s]}]}}}} {{ end }}' "$nodes" "$3" >"$t/connected/templates/_lookup.tpl"
	template "$t/connected" --show-only templates/deployment.yaml "${@:4}" >"$t/out"
	[ "$(sed -n 's|.*kubernetes.io/arch: ||p' "$t/out")" = "$1" ] && grep -A1 'name: KVORUM_IMAGE_ARCHITECTURE' "$t/out" | grep -q "value: \"$1\"" || {
		echo "check.sh: the architecture is not '$1' with: ${*:2}" >&2
		failed=1
	}
}
chooses arm64 'arm64 arm64' ''
chooses amd64 'amd64 arm64' ''
chooses amd64 arm64 '' --set architecture=amd64
chooses arm64 'amd64 arm64' '{"name": "KVORUM_IMAGE_ARCHITECTURE", "value": "arm64"}'
chooses '' arm64 '{"name": "KVORUM_IMAGE_ARCHITECTURE"}'

# The operator has no capabilities, and containerd before 2.0 reserves the ports below 1024.
render --set injection.port=443 --show-only templates/deployment.yaml >"$t/out"
grep -A1 'name: net.ipv4.ip_unprivileged_port_start' "$t/out" | grep -q 'value: "443"' || {
	echo "check.sh: the operator cannot listen on injection.port 443" >&2
	failed=1
}

# Helm knows the kinds of a cluster that it is connected to. This one has no admission policies.
if render --api-versions v1/Namespace | grep '^kind: ValidatingAdmissionPolicy'; then
	echo "check.sh: the chart cannot be installed without the API of admission policies" >&2
	failed=1
fi

# Values of two kinds that a label may not have as they are: a version with build metadata, a name of digits alone.
cp -r kvorum "$t/chart"
sed -i 's/^version:.*/version: 0.1.0+4f2a9c/' "$t/chart/Chart.yaml"
if "$helm" template 2026 "$t/chart" -n 2027 | grep -E 'helm.sh/chart: .*\+|: (2026|2027)$'; then
	echo "check.sh: the API server refuses these" >&2
	failed=1
fi
# helm upgrade --reuse-values renders these templates with the values of the chart that is installed.
cp -r kvorum "$t/reused"
tar -xzOf ../e2e/kubernetes/operator/testdata/kvorum-0.1.0.tgz kvorum/values.yaml >"$t/reused/values.yaml"
for settings in replicas=1 console.enabled=true,dashboards.enabled=true,serviceMonitor.enabled=true,prometheusRule.enabled=true updateKinds=false crds.update=false; do
	render --api-versions security.openshift.io/v1 --set "$settings" --set architecture=,replicas=1 \
		--set resources.requests.cpu=50m,resources.requests.memory=256Mi >"$t/out"
	template "$t/reused" --api-versions security.openshift.io/v1 --set "$settings" | diff -u "$t/out" - || {
		echo "check.sh: --reuse-values --set $settings does not work with the values of the first release" >&2
		failed=1
	}
done
# crds.update and its alias updateKinds set both the operator's option and its permission. The newer name wins.
cp -r kvorum "$t/aliased"
sed '/^crds:$/,/^$/d; $a updateKinds: true' kvorum/values.yaml >"$t/aliased/values.yaml" # the defaults of a chart that had only the alias
while read -r settings expected; do
	for chart in kvorum "$t/reused" "$t/aliased"; do
		template "$chart" --set "$settings" >"$t/out"
		option=$(sed -n '/name: KVORUM_UPDATE_KINDS/{n; s/.*value: //p}' "$t/out")
		permitted=$(grep -q customresourcedefinitions "$t/out" && echo true || echo false)
		[ "$option $permitted" = "\"$expected\" $expected" ] || {
			echo "check.sh: --set $settings with $chart gives the option $option and the permission $permitted, not $expected" >&2
			failed=1
		}
	done
done <<END
replicas=1 true
crds.update=false false
updateKinds=false false
crds.update=true,updateKinds=false true
crds.update=false,updateKinds=true false
END
# As a part of another chart.
mkdir -p "$t/umbrella/charts"
cp -r kvorum "$t/umbrella/charts/"
printf 'apiVersion: v2\nname: umbrella\nversion: 1.0.0\ndependencies: [{name: kvorum, version: "*", condition: kvorum.enabled}]\n' >"$t/umbrella/Chart.yaml"
[ "$("$helm" template all "$t/umbrella" --set kvorum.enabled=true --set global.a=b | grep -c '^kind: Deployment')" = 1 ] || {
	echo "check.sh: the chart cannot be a part of another" >&2
	failed=1
}
# Each dashboard arrives at Grafana as it is here.
render --set dashboards.enabled=true --show-only templates/dashboards.yaml >"$t/dashboards"
for file in kvorum/dashboards/*.json; do
	sed -n "/^  ${file##*/}: |-$/,/^---$/p" "$t/dashboards" | sed '1d; /^---$/d; /^$/d; s/^    //' >"$t/dashboard"
	cmp "$file" "$t/dashboard" || failed=1
done

for file in ../crds/*.yaml; do
	compare "kvorum/crds/${file##*/}" "$file"
done
{
	echo "# The operator without Helm: kubectl apply --server-side -f namespace.yaml -f bundle.yaml"
	echo "# This file has no CRD and no Namespace, so deleting its resources deletes no cluster and no PVC."
	echo "# Generated by charts/check.sh write."
	cat bundle-policy.yaml
	render --no-hooks --skip-tests | sed '/helm.sh\/chart:/d; s/managed-by: Helm$/managed-by: kubectl/'
} >"$t/bundle"
compare bundle.yaml "$t/bundle"
store-tests/check.sh "$mode" || failed=1
exit $failed
