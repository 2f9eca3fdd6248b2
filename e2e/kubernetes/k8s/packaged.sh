#!/usr/bin/env bash
# Puts released programs into K8S_BIN, so that build.sh need not compile them: Kubernetes, CoreDNS and Helm of conda-forge, and Debian's containerd, runc
# and CNI plugins where they are installed. They are older than those of build.sh: give them a K8S_BIN of their own. Needs micromamba.
set -euo pipefail
KUBERNETES=1.34.3 COREDNS=1.8.4 HELM=4.2.0
bin=${K8S_BIN:?the folder for the programs}
command -v micromamba >/dev/null || { echo "packaged.sh: micromamba is missing; build.sh compiles the programs instead" >&2; exit 1; }
mkdir -p "$bin/cni"
bin=$(cd "$bin" && pwd)

# One at a time, and once: another suite may be running these programs.
exec 9>"$bin/.lock"
flock 9
versions="$KUBERNETES $COREDNS $HELM"
if [ "$(cat "$bin/conda/versions" 2>/dev/null)" != "$versions" ]; then
	timeout 600 micromamba create --quiet --yes --prefix "$bin/conda" --override-channels --channel conda-forge \
		kubernetes-{server,node,client}=$KUBERNETES coredns=$COREDNS kubernetes-helm=$HELM
	echo "$versions" >"$bin/conda/versions"
fi
ln -sf "$bin"/conda/bin/{kube-{apiserver,controller-manager,scheduler,proxy},kubelet,kubectl,coredns,helm} "$bin"

for program in /usr/bin/{containerd,ctr,containerd-shim-runc-v2} /usr/sbin/runc; do
	[ ! -x "$program" ] || ln -sf "$program" "$bin"
done
for plugin in /usr/lib/cni/{bridge,loopback,host-local}; do
	[ ! -x "$plugin" ] || ln -sf "$plugin" "$bin/cni"
done
