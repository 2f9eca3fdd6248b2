#!/bin/bash
# Applications and clients as their users install them, unmodified, each on a fresh cluster.
#   run.sh APP [PROGRAM]    APP: patroni, coredns, rust (etcd-client's own tests), node (etcd3),
#                                pod-dns (glibc, musl, Go, HAProxy and nginx with the agent's DNS server; needs root)
#                           PROGRAM: a server that takes etcd's flags (default: the built distribution)
#                           patroni-through-agent is patroni with authentication and an agent
#                           patroni-migration moves Patroni from the etcd 3.5 in PEERS_BIN/3.5 to PROGRAM, and back
#   run.sh APP install      only installs
# Installs what the application needs: Debian's packages as root, the rest from its registry into e2e/compatibility/apps/bin (APPS_BIN), where it stays.
# As root everything runs in a network namespace of its own; the ports are free ones, except 2379 and 2380, which the tests of rust name.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
app=${1:?"run.sh patroni|coredns|rust|node|pod-dns [PROGRAM]"}
program=$(realpath "${2:-$here/../../../store/server/target/kvorum/bin/kvorum}")
tools=${APPS_BIN:-$here/bin}
mkdir -p "$tools"
tools=$(cd "$tools" && pwd)

packages() { # FILE PACKAGE...: installs the packages when the file, which is one of theirs, is missing
	local file=$1
	shift
	compgen -G "$file" >/dev/null && return
	[ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || { echo "run.sh: $file is missing: install $*" >&2; exit 1; }
	apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "$@"
}
python_packages() { # SUFFIX of the requirements and of their environment
	local venv=$tools/venv$1 requirements=$here/requirements$1.txt
	[ -e "$venv/done" ] && cmp -s "$requirements" "$venv/done" && return
	python3 -m venv --clear "$venv"
	"$venv/bin/pip" -q install -r "$requirements"
	cp "$requirements" "$venv/done"
}
crate() { # its own tests, from its published source
	local version=0.21.1 manifest
	[ -e "$tools/etcd-client-$version/tests.list" ] && return
	rm -rf "$tools/etcd-client-$version" "$tools/fetch"
	mkdir -p "$tools/fetch/src"
	printf '[package]\nname = "fetch"\nversion = "0.0.0"\nedition = "2021"\n[workspace]\n[dependencies]\netcd-client = "=%s"\n' "$version" >"$tools/fetch/Cargo.toml"
	: >"$tools/fetch/src/lib.rs"
	manifest=$(cargo metadata -q --format-version 1 --manifest-path "$tools/fetch/Cargo.toml" |
		python3 -c 'import json, sys; print(next(p["manifest_path"] for p in json.load(sys.stdin)["packages"] if p["name"] == "etcd-client"))')
	cp -r "$(dirname "$manifest")" "$tools/etcd-client-$version"
	cd "$tools/etcd-client-$version"
	cargo test -q --locked --no-run --test client --test namespace --message-format json |
		python3 -c 'import json, sys; print(*(m["executable"] for m in map(json.loads, sys.stdin) if m.get("executable")), sep="\n")' >tests.new
	mv tests.new tests.list
}

if [ -z "${APP_WORK:-}" ]; then
	exec {lock}>"$tools/lock" # several may be started at once
	flock "$lock"
	case $app in
	patroni | patroni-through-agent)
		packages "/usr/lib/postgresql/*/bin/initdb" postgresql
		python_packages ""
		;;
	patroni-migration)
		packages "/usr/lib/postgresql/*/bin/initdb" postgresql
		python_packages -migration
		;;
	coredns)
		python_packages ""
		"$here/../../kubernetes/k8s/build.sh" dns
		;;
	rust)
		packages /usr/bin/protoc protobuf-compiler libprotobuf-dev
		packages /usr/include/google/protobuf/descriptor.proto libprotobuf-dev
		(crate)
		;;
	node) [ -e "$tools/node_modules/etcd3" ] || npm install --silent --no-fund --no-audit --no-package-lock --prefix "$tools" etcd3@1.1.2 ;;
	pod-dns)
		unshare --net --mount true || { echo "run.sh: pod-dns needs root, with network and mount namespaces" >&2; exit 1; }
		python_packages ""
		gcc -o "$tools/resolve-glibc" "$here/resolve.c"
		musl-gcc -static -o "$tools/resolve-musl" "$here/resolve.c"
		CGO_ENABLED=0 go -C "$here" build -o "$tools/resolve-go" resolve.go
		;;
	*) echo "run.sh: no application $app" >&2; exit 2 ;;
	esac
	exec {lock}>&-
	"$here/../../cluster" build # while there is a network
	[ "${2:-}" != install ] || exit 0
	APP_WORK=$(mktemp -d)
	export APP_WORK
	chmod 755 "$APP_WORK"
	rc=0
	if [ "$(id -u)" = 0 ] && unshare -n true 2>/dev/null; then
		namespaces=(--net)
		[ "$app" != pod-dns ] || namespaces+=(--mount)
		unshare "${namespaces[@]}" sh -c 'ip link set lo up; exec "$@"' sh "$0" "$app" "$program" || rc=$?
	else
		"$0" "$app" "$program" || rc=$?
	fi
	[ $rc = 0 ] && rm -rf "$APP_WORK" || echo "logs are in $APP_WORK"
	exit $rc
fi

cluster=$here/../../cluster rc=0 members=3 port=0 options=()
[ "$app" != rust ] || members=1 port=2379 options=(--auth-token-ttl 2) # as its tests want it, with a user root
[ "$app" != patroni-through-agent ] || members=1
trap '"$cluster" stop "$APP_WORK/store"' EXIT
if [[ $app = patroni* ]]; then
	as=()
	mkdir "$APP_WORK/patroni"
	if [ "$(id -u)" = 0 ]; then # PostgreSQL refuses to run as root; its user may read what root has installed, wherever that is
		chown postgres "$APP_WORK/patroni"
		as=(setpriv --reuid postgres --regid postgres --init-groups --inh-caps +dac_read_search --ambient-caps +dac_read_search env HOME="$APP_WORK/patroni")
	fi
	initdb=$(compgen -G "/usr/lib/postgresql/*/bin/initdb" | sort -V | tail -n 1)
fi
if [ "$app" = patroni-migration ]; then # It starts its own members.
	"$tools/venv-migration/bin/python" -B "$here/migration_check.py" "$APP_WORK" "$(dirname "$initdb")" "$("$cluster" ports "$APP_WORK/store" 17)" \
		"$program" "${PEERS_BIN:-$here/../../harness/peers/bin}/3.5" "${as[@]}"
	exit
fi
endpoints=$("$cluster" start "$program" "$APP_WORK/store" $members $port ${options[@]+"${options[@]}"})
case $app in
patroni | patroni-through-agent)
	[ "$app" = patroni ] || as=("$here/../../tools/agent/with-agents.sh" "$program" "${as[@]}")
	ENDPOINTS=$endpoints "${as[@]}" "$tools/venv/bin/python" "$here/patroni_check.py" "$APP_WORK/patroni" "$(dirname "$initdb")" \
		"$("$cluster" ports "$APP_WORK/store" 6)" || rc=$?
	;;
coredns) "$tools/venv/bin/python" "$here/coredns_check.py" "$endpoints" "$APP_WORK" "${K8S_BIN:-$here/../../kubernetes/k8s/bin}/coredns" "$("$cluster" ports "$APP_WORK/store" 1)" || rc=$? ;;
rust)
	call() { curl -fsS "http://$endpoints/v3/auth/$1" -d "$2" >/dev/null; }
	call user/add '{"name": "root", "password": "rootpwd"}'
	call role/add '{"name": "root"}'
	call user/grant '{"user": "root", "role": "root"}'
	while read -r test; do timeout 300 "$test" || rc=$?; done <"$tools"/etcd-client-*/tests.list
	;;
pod-dns) PATH=$PATH:/usr/sbin "$tools/venv/bin/python" "$here/pod_dns_check.py" "$endpoints" "$APP_WORK" "$program" "$tools" || rc=$? ;;
node) NODE_PATH=$tools/node_modules timeout 120 node "$here/etcd3_check.js" "$endpoints" || rc=$? ;;
esac
exit $rc
