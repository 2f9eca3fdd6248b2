#!/usr/bin/env bash
# check.sh [write]   checks the chart kvorum-store as a dependency: what it renders, and what it refuses.
# With "write" it writes golden/ again. Needs helm (HELM, else on PATH).
set -euo pipefail
cd "$(dirname "$0")"
helm=${HELM:-helm}
t=$(mktemp -d)
trap 'rm -rf "$t"' EXIT
failed=0
cp -r parent "$t/"
mkdir "$t/parent/charts"
cp -r ../kvorum-store "$t/parent/charts/"

render() { "$helm" template shop "$t/parent" -n demo "$@"; }
wrong() {
	echo "store-tests/check.sh: $*" >&2
	failed=1
}
golden() { # name settings...: without empty lines, in which Helm's versions differ
	render "${@:2}" | sed '/^$/d' >"$t/out"
	if [ "$mode" = write ]; then
		cp "$t/out" "golden/$1.yaml"
	else
		diff -u "golden/$1.yaml" "$t/out" || wrong "golden/$1.yaml is not what the chart renders; run charts/check.sh write"
	fi
}
renders() { # text settings...
	if ! render "${@:2}" >"$t/out" 2>&1 || ! grep -qF -- "$1" "$t/out"; then
		wrong "${*:2} does not render '$1': $(head -n 5 "$t/out")"
	fi
}
lacks() { # text settings...
	if ! render "${@:2}" >"$t/out" 2>&1 || grep -qF -- "$1" "$t/out"; then
		wrong "${*:2} fails or renders '$1': $(head -n 5 "$t/out")"
	fi
}
refuses() { # reason settings...
	if render "${@:2}" >"$t/out" 2>&1 || ! grep -qF -- "$1" "$t/out"; then
		wrong "${*:2} is not refused with '$1': $(head -n 5 "$t/out")"
	fi
}

mode=${1:-}
"$helm" lint --strict ../kvorum-store --set auth.token.type=simple >"$t/lint" 2>&1 || wrong "$(cat "$t/lint")"
stopped=(-f volumes.yaml --is-upgrade)
golden moved "${stopped[@]}" --set etcd.auth.token.enabled=true
golden full -f full.yaml

# Values
refuses "disasterRecovery.enabled is not supported" --set etcd.disasterRecovery.enabled=true
refuses "configuration is not supported" --set etcd.configuration=x
refuses "secureTransprot" --set etcd.auth.client.secureTransprot=true
refuses "store.repository" --set etcd.image.repository=registry.example/kvorum
refuses "resourcesPreset" --set etcd.resourcesPreset=large
refuses "never deletes a PVC" --set etcd.persistentVolumeClaimRetentionPolicy.enabled=true,etcd.persistentVolumeClaimRetentionPolicy.whenScaled=Delete
refuses "needs replicaCount=1" --set etcd.persistence.enabled=false
refuses "needs auth.rbac.create=true" --set etcd.auth.rbac.create=false,etcd.auth.rbac.allowNoneAuthentication=false
refuses "longer than 72 bytes" --set "etcd.auth.rbac.rootPassword=$(printf 'x%072d' 0)"
refuses "only RSA keys" --set etcd.auth.token.enabled=true,etcd.auth.token.signMethod=ES256
refuses "needs existingSecret or useAutoTLS" --set etcd.auth.peer.secureTransport=true
refuses "has no effect without secureTransport" --set etcd.auth.client.enableAuthentication=true
refuses "is for a configuration file" --set 'etcd.extraEnvVars[0].name=ETCD_CFG_LOG_LEVEL'
refuses "ETCD_DATA_DIR conflicts" --set 'etcd.extraEnvVars[0].name=ETCD_DATA_DIR'
refuses "would not enable authentication" --set etcd.extraEnvVarsSecret=env,global.cluster.Secret.env.data.ETCD_ROOT_PASSWORD=eA==
refuses "without a final newline" --set etcd.auth.rbac.existingSecret=own,global.cluster.Secret.own.data.etcd-root-password=eAo=
refuses "Helm would delete the Secret" "${stopped[@]}" --set etcd.auth.rbac.existingSecret=shop-etcd
renders "etcd-root-password: bmV3" "${stopped[@]}" --set etcd.auth.rbac.rootPassword=new
renders "kind: NetworkPolicy" --set 'global.cluster.NetworkPolicy.shop-etcd.metadata.annotations.meta\.helm\.sh/release-name=shop'
if render --api-versions security.openshift.io/v1 | grep 1001; then
	wrong "the chart sets user or group IDs on OpenShift"
fi

# The move
running=("${stopped[@]}" -f running.yaml)
live=global.cluster.StatefulSet.shop-etcd
etcd="$live.spec.template.spec.containers[0]"
refuses "kubectl -n demo delete statefulset shop-etcd --cascade=foreground" "${running[@]}"
refuses "removeMemberOnContainerTermination=false" "${running[@]}" --set "$etcd.lifecycle.preStop.exec.command={/opt/bitnami/scripts/etcd/prestop.sh}"
refuses "has not reached all pods" "${running[@]}" --set "$live.status.updateRevision=b,$live.status.updatedReplicas=1"
refuses "may delete its PVCs" "${running[@]}" --set "$live.spec.persistentVolumeClaimRetentionPolicy.whenDeleted=Delete"
refuses "It has no PVCs" "${running[@]}" --set "$live.spec.volumeClaimTemplates=null"
refuses "3.4 or older" "${running[@]}" --set "$etcd.image=bitnami/etcd:3.4.35"
refuses "belong to user 1000" "${running[@]}" --set "$etcd.securityContext.runAsUser=1000"
refuses "It has a root password" "${running[@]}" --set etcd.auth.rbac.create=false
refuses "It has no root password" "${running[@]}" --set "$etcd.env[0].name=OTHER"
refuses "ETCD_LISTEN_CLIENT_URLS would change" "${running[@]}" --set "$etcd.env[2].value=https://0.0.0.0:2379"
refuses "ETCD_CLIENT_CERT_AUTH would change" "${running[@]}" --set "$etcd.env[4].name=ETCD_CLIENT_CERT_AUTH,$etcd.env[4].value=true"
refuses "PEER_URLS would change" "${running[@]}" --set etcd.clusterDomain=other
refuses "Set replicaCount=3" "${running[@]}" --set etcd.replicaCount=1
refuses "would delete its snapshots" "${running[@]}" --set global.cluster.PersistentVolumeClaim.shop-etcd-snapshotter.kind=PersistentVolumeClaim
refuses "but the PVCs are" "${stopped[@]}" --set etcd.replicaCount=5
refuses "would start an empty cluster" "${stopped[@]}" --set etcd.nameOverride=other
renders "empty-volume: bootstrap" "${stopped[@]}" --set etcd.nameOverride=other,etcd.emptyVolume=bootstrap

# Plain helm template gives no hooks and the mode stays bootstrap, so the members must protect themselves.
renders 'ETCD_INITIAL_CLUSTER_WAIT_FOR_ALL: "true"'
lacks helm.sh/hook

# Helm and Argo CD record that the cluster exists. Only a new release without PVCs forgets that.
connected=(--api-versions batch/v1/Job)
founded=(--set global.cluster.ConfigMap.shop-etcd-founded.data.ETCD_INITIAL_CLUSTER_STATE=existing)
golden installed "${connected[@]}" --set etcd.auth.rbac.rootPassword=given,etcd.networkPolicy.enabled=true
renders "helm.sh/hook: pre-install" "${connected[@]}" "${founded[@]}"
renders "empty-volume: refuse" "${connected[@]}" "${founded[@]}" --is-upgrade
renders "empty-volume: refuse" "${connected[@]}" "${founded[@]}" -f volumes.yaml
renders "ETCD_INITIAL_CLUSTER_STATE: new" "${connected[@]}" "${founded[@]}" --is-upgrade --set etcd.emptyVolume=bootstrap
lacks helm.sh/hook "${connected[@]}" "${founded[@]}" --is-upgrade
lacks helm.sh/hook "${connected[@]}" --set etcd.persistence.enabled=false,etcd.replicaCount=1

# Later upgrades
own=("${running[@]}" --set-string "$live.spec.selector.matchLabels.kvorum\.io/members=3")
before='global.cluster.ConfigMap.shop-etcd-bootstrap.metadata.annotations.kvorum\.io/empty-volume'
refuses "Set replicaCount=3" "${own[@]}" --set etcd.replicaCount=5
renders "empty-volume: refuse" "${own[@]}" --set "$before=bootstrap"
renders "empty-volume: bootstrap" "${own[@]}" --set "$before=bootstrap,$live.status.readyReplicas=2"
renders "empty-volume: refuse" "${own[@]}" --set "$before=join,$live.status.readyReplicas=2"
renders "ETCD_INITIAL_CLUSTER_STATE: existing" "${own[@]}" --set etcd.emptyVolume=join

# A new version of the chart changes only the image and each object's own labels. Selectors and claim templates are immutable.
render -f full.yaml >"$t/new"
sed -i -E 's/^(version|appVersion): .*/\1: 0.1.0/' "$t/parent/charts/kvorum-store/Chart.yaml"
render -f full.yaml >"$t/old"
changed=$(diff "$t/old" "$t/new" | sed -n 's/^> \([^:]*\):.*/\1/p' | LC_ALL=C sort -u || true)
[ "$changed" = $'          image\n    helm.sh/chart' ] || wrong "an upgrade from version 0.1.0 changes these fields: $changed"

# The release workflow's own command gives the chart the image that it publishes. A mirror still applies to that one, and only to that one.
chart=$t/parent/charts/kvorum-store REGISTRY=published.example/team bash -ec "$(grep 'sed -i .*repository' ../../.github/workflows/release.yml)"
renders '"published.example/team/kvorum:'
renders '"mirror.example/team/kvorum:' --set global.imageRegistry=mirror.example
renders '"own.example/kvorum:' --set global.imageRegistry=mirror.example,etcd.store.repository=own.example/kvorum

# Without a parent, the names are still those of a chart that is called etcd.
[[ $("$helm" template shop ../kvorum-store --set auth.token.type=simple) == *"serviceName: shop-etcd-headless"* ]] || wrong "the chart alone has other names"
exit $failed
