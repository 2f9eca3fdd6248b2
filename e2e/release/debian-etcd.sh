#!/bin/bash
# debian-etcd.sh PROGRAM PEERS   runs the commands of docs/debian.md under a real systemd, beside the distribution's own etcd-server
# PEERS is a directory with etcd, etcdctl and etcdutl 3.5 or later. debian-etcd-checks.sh has the checks.
set -euo pipefail
files=$(mktemp -d)
trap 'rm -rf "$files"' EXIT
chmod 755 "$files"
cp "$2"/{etcd,etcdctl,etcdutl} "$files"
download() { (cd "$files" && apt-get -qq -o APT::Sandbox::User="$(id -un)" download etcd-server etcd-client); }
download || { apt-get -qq update && download; }
"$(dirname "${BASH_SOURCE[0]}")/timer.sh" "$1" debian-etcd-checks.sh "$files"
