#!/bin/bash
# files.sh NODE ADDRESS MEMBERS PATCH   lets kubeadm write what a node has for its member, below $K8S_RUN/NODE/root:
# certificates, and its manifest as plain.yaml and, with the patch, as patched.yaml. node1 comes first and creates the CA.
set -euo pipefail
name=$1 address=$2 members=$3 patch=$4
root=$K8S_RUN/$name/root state=existing
[ "$name" != node1 ] || state=new
mkdir -p "$root"/etc/kubernetes/{patches,pki/etcd}
echo "$patch" >"$root/etc/kubernetes/patches/etcd+json.yaml"
cat >"$root/kubeadm.yaml" <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: $address}
nodeRegistration: {name: $name, criSocket: "unix:///run/containerd/containerd.sock"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version -o short)
etcd:
  local:
    imageRepository: localhost
    imageTag: "1"
    extraArgs: [{name: initial-cluster, value: "$members"}, {name: initial-cluster-state, value: $state}]
END
phase() { kubeadm --rootfs "$root" init phase "$@" --config /kubeadm.yaml >/dev/null; }
if [ "$name" = node1 ]; then
	phase certs etcd-ca
else
	cp "$K8S_RUN"/node1/root/etc/kubernetes/pki/etcd/ca.* "$root/etc/kubernetes/pki/etcd/"
fi
for certificate in etcd-server etcd-peer etcd-healthcheck-client apiserver-etcd-client; do phase certs $certificate; done
phase etcd local
mv "$root/etc/kubernetes/manifests/etcd.yaml" "$root/plain.yaml"
sed -i '/^kind: InitConfiguration/a patches: {directory: /etc/kubernetes/patches}' "$root/kubeadm.yaml"
phase etcd local
mv "$root/etc/kubernetes/manifests/etcd.yaml" "$root/patched.yaml"
