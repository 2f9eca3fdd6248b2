#!/usr/bin/env bash
# Builds every binary from the Go modules pinned in mod/*/go.mod (+ go.sum) into $BIN.
# build.sh [control|node|runtime|tools|dns|kubeadm|cert-manager|flux]...   (default: the first four; `dns` is CoreDNS, which `node` has too)   A file that is there is not built again.
# K8S_VERSION=1.36 takes the older Kubernetes, of mod/k8s-1.36; give it a K8S_BIN of its own.
# `runtime` makes containerd, runc and the CNI plugins; it can be left out where the Debian packages containerd, runc and
# containernetworking-plugins are installed; it needs the Debian packages libseccomp-dev and pkg-config.
set -euo pipefail
. "$(dirname "$0")/env.sh"
mkdir -p "$BIN"
[ -n "${K8S_LOCKED:-}" ] || K8S_LOCKED=1 exec flock "$BIN/.lock" "$HERE/build.sh" "$@" # one at a time
ver() { awk -v m="$2" '$1 == m || $2 == m {print $NF == "indirect" ? $(NF-2) : $NF; exit}' "$HERE/mod/$1/go.mod"; }
KUBERNETES=k8s${K8S_VERSION:+-$K8S_VERSION} # the module with its programs
K=$(ver "$KUBERNETES" k8s.io/kubernetes) && K=${K#v}
IFS=. read -r MA MI _ <<<"$K"

go_build() { # folder output package [go build flags]
  local dir=$1 out=$2 pkg=$3; shift 3
  [ -e "$BIN/$out" ] && return
  local s=$SECONDS
  (cd "$HERE/mod/$dir" && nice -n "${BUILD_NICE:-0}" go build -mod=readonly -trimpath "$@" -o "$BIN/$out" "$pkg")
  echo "$out $((SECONDS - s))s $(du -h "$BIN/$out" | cut -f1)"
}

export CGO_ENABLED=0
k8s() {
  local f= p
  for p in k8s.io/component-base/version k8s.io/client-go/pkg/version; do
    f+=" -X $p.gitVersion=v$K -X $p.gitMajor=$MA -X $p.gitMinor=$MI -X $p.gitTreeState=clean"
  done
  local c; for c in "$@"; do go_build "$KUBERNETES" "$c" k8s.io/kubernetes/cmd/"$c" -ldflags "-s -w$f"; done
}
control() {
  local peers=${PEERS_BIN:-$HERE/../../harness/peers/bin} p # the same versions: what e2e/harness/peers/build.sh has built is not compiled again
  for p in etcd etcdctl; do
    [ -e "$BIN/$p" ] || [ ! -x "$peers/$p" ] || flock "$peers/.lock" cp "$peers/$p" "$BIN/$p"
  done
  go_build k8s etcd go.etcd.io/etcd/server/v3 -ldflags "-s -w"
  go_build k8s etcdctl go.etcd.io/etcd/etcdctl/v3 -ldflags "-s -w"
  k8s kube-apiserver kube-controller-manager kube-scheduler kubectl
}
kubeadm() { # with the image of etcd that its static pods run
  control
  k8s kubeadm
  if [ ! -e "$BIN/etcd.tar" ]; then
    local t; t=$(mktemp -d)
    install -D "$BIN/etcd" "$t/bin/etcd"
    "$HERE/image.sh" localhost/etcd:1 "$t" "$BIN/etcd.tar" /bin/etcd
    rm -r "$t"
  fi
}
dns() { go_build k8s coredns ./coredns -ldflags "-s -w"; }
node() {
  k8s kubelet kube-proxy
  dns
  if [ ! -e "$BIN/pause.tar" ]; then
    local t; t=$(mktemp -d)
    gcc -Os -static -s -o "$t/pause" "$HERE/pause.c"
    "$HERE/image.sh" "$PAUSE" "$t" "$BIN/pause.tar" /pause
    rm -r "$t"
  fi
}
runtime() {
  mkdir -p "$BIN/cni"
  CGO_ENABLED=1 go_build runc runc github.com/opencontainers/runc \
    -tags "seccomp urfave_cli_no_docs netgo osusergo" -ldflags "-s -w -linkmode external -extldflags -static"
  local m=github.com/containerd/containerd/v2 c
  for c in containerd ctr; do
    go_build containerd $c $m/cmd/$c -tags urfave_cli_no_docs \
      -ldflags "-s -w -X $m/version.Version=$(ver containerd $m)"
  done
  go_build containerd containerd-shim-runc-v2 $m/cmd/containerd-shim-runc-v2 \
    -tags "urfave_cli_no_docs no_grpc" -ldflags "-s -w"
  m=github.com/containernetworking/plugins/plugins
  for c in main/bridge main/loopback ipam/host-local; do go_build cni cni/"${c#*/}" $m/$c -ldflags "-s -w"; done
}
cert-manager() {
  go_build cert-manager cert-manager . -ldflags "-s -w"
  local module
  module=$(cd "$HERE/mod/cert-manager" && go mod download -json github.com/cert-manager/cert-manager | jq -er .Dir)
  awk 'FNR == 1 {print "---"} 1' "$module"/deploy/crds/*.yaml >"$BIN/cert-manager-crds.yaml"
}
flux() { go_build flux flux . -ldflags "-s -w"; }
tools() {
  go_build k8s helm helm.sh/helm/v4/cmd/helm \
    -ldflags "-s -w -X helm.sh/helm/v4/internal/version.version=$(ver k8s helm.sh/helm/v4)"
}
[ $# -gt 0 ] || set -- control node runtime tools
for s in "$@"; do $s; done
