#!/bin/sh
# Builds the reference server and its tools from their published Go modules.
#   build.sh OUTDIR            etcd, etcdctl, etcdutl, and for figures benchmark
#   build.sh OUTDIR suites     etcd, etcdctl, etcdutl, etcd's black-box suite tests/common as common.test, and its certificates
#   build.sh OUTDIR older      the same of etcd 3.6 into OUTDIR/3.6, and an etcdctl of 3.4 as OUTDIR/etcdctl34
#   build.sh OUTDIR 3.5        etcd, etcdctl and etcdutl of 3.5 into OUTDIR/3.5
# Needs Go 1.27 and module access.
# Versions are those of go.mod, conformance/go.mod, etcd35/go.mod, etcd36/go.mod and etcdctl34/go.mod, checked by go.sum.
# What these modules share with ../../kubernetes/k8s/mod/k8s has the same version and flags there, so that Go compiles it once.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
out=${1:?output directory}
what=${2:-figures}
mkdir -p "$out"
out=$(cd "$out" && pwd)
[ -n "${PEERS_LOCKED:-}" ] || PEERS_LOCKED=1 exec flock "$out/.lock" "$here/build.sh" "$out" "$what" # one at a time
export CGO_ENABLED=0

programs() { # folder of a go.mod
	cd "$here/$1"
	go build -trimpath -o "$out/etcd" go.etcd.io/etcd/server/v3
	go build -trimpath -o "$out/etcdctl" go.etcd.io/etcd/etcdctl/v3
	go build -trimpath -o "$out/etcdutl" go.etcd.io/etcd/etcdutl/v3
}
black_box() { # folder of a go.mod: the suite, and the files that it looks for beside itself
	cd "$here/$1"
	go test -c -trimpath -tags e2e -o "$out/common.test" go.etcd.io/etcd/tests/v3/common
	src=$(go list -m -f '{{.Dir}}' go.etcd.io/etcd/tests/v3)
	rm -rf "$out/run"
	mkdir -p "$out/run"
	cp -r "$src/fixtures" "$out/run/fixtures"
	chmod -R u+w "$out/run"
}

case $what in
figures)
	programs .
	go build -trimpath -o "$out/benchmark" go.etcd.io/etcd/v3/tools/benchmark
	;;
suites)
	programs .
	black_box conformance
	;;
older)
	(cd "$here/etcdctl34" && go build -trimpath -o "$out/etcdctl34" go.etcd.io/etcd/etcdctl)
	out=$out/3.6
	mkdir -p "$out"
	programs etcd36
	black_box etcd36
	;;
3.5)
	out=$out/3.5
	mkdir -p "$out"
	programs etcd35
	;;
*)
	echo "build.sh: no part $what; there are suites, older and 3.5" >&2
	exit 2
	;;
esac
"$out/etcd" --version
