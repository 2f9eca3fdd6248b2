#!/usr/bin/env bash
# Floods the store of a running control plane with ConfigMaps. It checks that `kvorum usage` and `kvorum top` name them, that a quota stops
# them, and that pods and Leases are written all the while. control-plane.sh runs it as the check `flood`.
#   SERVER=PATH/kvorum K8S_ETCD=http://HOST:PORT,... flood.sh
set -euo pipefail
# shellcheck source=e2e/kubernetes/k8s/env.sh
. "$(dirname "$0")/env.sh"
: "${SERVER:?set SERVER to the program kvorum}" "${K8S_ETCD:?set K8S_ETCD to the client URLs of the store}"
prefix=/registry/configmaps/
object_bytes=200000
quota_bytes=$((16 << 20))
refusal="kvorum: quota exceeded: the prefix \"$prefix\" is limited to $quota_bytes bytes"
work=$(mktemp -d)
flooder=
trap '[ -z "$flooder" ] || kill "$flooder" 2>/dev/null; rm -rf "$work"' EXIT

kvorum() { "$SERVER" "$@" --endpoints "$K8S_ETCD" --command-timeout 60s; }
ok() { echo "ok  $*"; }
fail() { echo "flood.sh: $*" >&2 && exit 1; }

head -c $object_bytes /dev/zero | tr '\0' x >"$work/text"

# Creates this many ConfigMaps.
flood() {
	jq -n --rawfile text "$work/text" --argjson count "$1" \
		'{apiVersion: "v1", kind: "List", items: [range($count) | {apiVersion: "v1", kind: "ConfigMap",
			metadata: {generateName: "flood-", labels: {flood: "true"}}, data: {text: $text}}]}' |
		kubectl create --validate=false -f - >/dev/null
}

refusals() { grep -cF "$refusal" "$work/flood.log" || true; }

await_refusals_above() {
	local deadline=$((SECONDS + 300))
	until [ "$(refusals)" -gt "$1" ]; do
		[ $SECONDS -lt $deadline ] || fail "the quota did not refuse the flood: $(tail -n 3 "$work/flood.log")"
		sleep 0.2
	done
}

flood 50
kvorum top --by prefix --sort bytes --window 1m --limit 5
[ "$(kvorum top --sort bytes --window 1m -w json | jq -r '.prefixes[0].prefix | @base64d')" = $prefix ] || fail "kvorum top does not name $prefix first"
ok "kvorum top names $prefix"

kvorum usage --limit 4
[ "$(kvorum usage /registry/ -w json | jq -r '.root.children[0].name | @base64d')" = $prefix ] || fail "kvorum usage does not name $prefix first"
ok "kvorum usage names $prefix"

kvorum quota set $prefix --max-bytes $quota_bytes
: >"$work/flood.log"
(until [ -e "$work/stop" ] || [ ! -d "$work" ]; do flood 20 2>>"$work/flood.log" || true; done) &
flooder=$!
await_refusals_above 0
grep -m 1 -F "$refusal" "$work/flood.log"
ok "the quota refuses further ConfigMaps"

kubectl create -f - >/dev/null <<<'{"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "beside-flood"}}'
for round in 1 2 3; do
	before=$(refusals)
	kubectl run "beside-flood-$round" --image=none >/dev/null
	kubectl patch lease beside-flood --type merge -p "{\"spec\": {\"holderIdentity\": \"holder-$round\"}}" >/dev/null
	await_refusals_above "$before"
done
touch "$work/stop"
wait "$flooder"
flooder=
[ "$(kvorum usage /registry/pods/default/beside-flood- -w json | jq .root.usage.keys)" = 3 ] || fail "the store lacks the pods"
[ "$(kubectl get lease beside-flood -o 'jsonpath={.spec.holderIdentity}')" = holder-3 ] || fail "the Lease was not renewed"
kvorum status >/dev/null || fail "the store has an alarm or no leader"
ok "pods and a Lease were written during the flood"

kvorum quota list
live=$(kvorum quota list -w json | jq '.quotas[0].usage.live_bytes')
((live <= quota_bytes && live > quota_bytes - 2 * object_bytes)) || fail "$prefix has $live bytes, but its quota is $quota_bytes"
ok "the flood ended at its quota"

kubectl delete configmaps -l flood=true --wait=false >/dev/null
flood 1
ok "deleting ConfigMaps makes room at once"

kvorum quota delete $prefix >/dev/null
kubectl delete lease/beside-flood pod/beside-flood-{1,2,3} --wait=false >/dev/null
