#!/usr/bin/env bash
# run.sh [all]   packs a release of what is built, for this machine, and uses it as its users do (check.py)
# With "all": two whole releases of the last commit, for both architectures, which must have equal bytes; then all that check.py knows, and a fresh clone.
# The chart is installed on an API server of its own, from e2e/kubernetes/k8s.
# Needs Helm (HELM, else that of e2e/kubernetes/k8s) and etcdctl (PEERS_BIN, else e2e/harness/peers/bin).
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
export HELM=${HELM:-${K8S_BIN:-$root/e2e/kubernetes/k8s/bin}/helm}
[ -x "$HELM" ] || "$root/e2e/kubernetes/k8s/build.sh" tools
t=$(mktemp -d)
export K8S_NODES=0 K8S_RUN=$t/k8s K8S_ETCD=
trap '"$root/e2e/kubernetes/k8s/down.sh"; "$root/e2e/cluster" stop "$t/ports"; rm -rf "$t"' EXIT

check() { # arguments of check.py
	local port
	"$root/e2e/kubernetes/k8s/build.sh" control
	port=$("$root/e2e/cluster" ports "$t/ports" 3)
	K8S_PORT=$port K8S_ETCD_PORT=$((port + 1)) "$root/e2e/kubernetes/k8s/up.sh"
	# The workflow package.yml checks the native archives, and each architecture on a machine of its own.
	"$root/e2e/release/check.py" --allow-skip native_archive,emulated --etcdctl "${PEERS_BIN:-$root/e2e/harness/peers/bin}/etcdctl" --install-into "$K8S_RUN/admin.conf" "$@"
}

python3 -B "$root/e2e/release/scripts_test.py"
if [ "${1:-}" != all ]; then
	"$root/release/build" --built --out "$t/release"
	check --quick "$t/release"
	exit
fi
for run in first second; do
	"$root/release/build" --out "$t/$run" 0.0.1 >"$t/$run.log" 2>&1 || {
		tail -n 40 "$t/$run.log"
		exit 1
	}
done
diff "$t/first/SHA256SUMS" "$t/second/SHA256SUMS" || {
	echo "run.sh: two releases of one commit differ" >&2
	exit 1
}
check --clone "file://$root" "$t/first"
