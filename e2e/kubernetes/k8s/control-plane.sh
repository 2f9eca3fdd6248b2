#!/usr/bin/env bash
# Runs the checks that need a Kubernetes control plane but no node, all on one control plane that stores its data in Kvorum. It needs no root.
#   K8S_ETCD=http://HOST:PORT,... control-plane.sh [CHECK...]
#   ENDPOINTS=HOST:PORT,... control-plane.sh [CHECK...]       the form that e2e/cluster prints
# The checks, of which the first three run by default:
#   chart      charts/check.sh
#   smoke      smoke.sh, and then that the API server's keys are in the store
#   operator   the operator's **/kubernetes/*IT classes; needs the build of `./mvnw -DskipTests package`
#   flood      flood.sh: a quota stops one resource type that floods the store; needs jq, and the program kvorum in SERVER
# The control plane has reserved ports and a temporary directory, so other clusters may run beside it. It ends with this script.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
checks=("$@")
[ $# -gt 0 ] || checks=(chart smoke operator)
for check in "${checks[@]}"; do
	[[ $check =~ ^(chart|smoke|operator|flood)$ ]] || { echo "control-plane.sh: there is no check $check; choose among chart, smoke, operator and flood" >&2; exit 2; }
done
[ -z "${ENDPOINTS:-}" ] || export K8S_ETCD=${K8S_ETCD:-http://${ENDPOINTS//,/,http://}}
[ -n "${K8S_ETCD:-}" ] || { echo "control-plane.sh: set K8S_ETCD to the client URLs of an empty Kvorum cluster; e2e/cluster starts one" >&2; exit 2; }
for program in openssl go; do
	command -v $program >/dev/null || { echo "control-plane.sh: $program is not on PATH; install it" >&2; exit 1; }
done

K8S_RUN=$(mktemp -d)
export K8S_RUN K8S_NODES=0 K8S_OWNER=$$
# shellcheck source=e2e/kubernetes/k8s/env.sh
. "$here/env.sh"
running=
trap '[ -z "$running" ] || kill -- "-$running" 2>/dev/null; "$here/down.sh"' EXIT
trap 'exit 143' TERM INT HUP

# Runs a command in a process group of its own. Bash handles a signal during `wait`, but not during a command in the foreground.
interruptible() {
	local status=0
	set -m
	"$@" </dev/null &
	set +m
	running=$!
	wait "$running" || status=$?
	running=
	return $status
}

chart() { HELM=$BIN/helm "$root/charts/check.sh"; }

smoke() {
	local key=/registry/namespaces/default found
	"$here/smoke.sh" && found=$(etcdctl --endpoints "$K8S_ETCD" --command-timeout 60s get --keys-only $key) || return 1
	[ "$found" = $key ] || { echo "control-plane.sh: the store at $K8S_ETCD has no key $key" >&2 && return 1; }
}

operator() { "$root/mvnw" -B --no-transfer-progress -f "$root/pom.xml" -Pintegration,apiserver; }

flood() { "$here/flood.sh"; }

interruptible "$here/build.sh" control tools
K8S_PORT=$("$root/e2e/cluster" ports "$K8S_RUN" 1)
export K8S_PORT
interruptible "$here/up.sh"

failed=()
for check in "${checks[@]}"; do
	start=$SECONDS
	echo "=== $check"
	if interruptible "$check"; then
		echo "=== $check: ok, $((SECONDS - start)) s"
	else
		failed+=("$check")
		tail -n 10 "$K8S_RUN"/log/*.log | cut -c 1-400
		echo "=== $check: FAILED, $((SECONDS - start)) s"
	fi
done
[ ${#failed[@]} = 0 ] || echo "failed: ${failed[*]}"
echo "$((${#checks[@]} - ${#failed[@]})) passed, ${#failed[@]} failed"
[ ${#failed[@]} = 0 ]
