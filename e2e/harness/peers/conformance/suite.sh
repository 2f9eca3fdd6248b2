#!/bin/bash
# suite.sh 3.7|3.6|agent [TEST...]: runs etcd's black-box suite of that version against SERVER, or that of 3.6 through an agent.
# e2e/ci calls it with SERVER, PEERS_BIN, WORK and LONG. It names tests when it repeats those that timed out, and reads their output to decide that.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
kind=$1 bin=$WORK/bin flags=()
shift
[ "$kind" = 3.7 ] || export PEERS_BIN=$PEERS_BIN/3.6

server_with_etcd_tools() {
	mkdir -p "$bin"
	# The suite does not pass its environment on to the servers.
	printf '#!/bin/bash\n[[ $* == --version ]] || export KVORUM_JVM_OPTIONS=%q\nexec %q "$@"\n' "${KVORUM_JVM_OPTIONS:-}" "${SERVER%/*}/etcd" >"$bin/etcd"
	chmod +x "$bin/etcd"
	ln -s "$PEERS_BIN/etcdctl" "$PEERS_BIN/etcdutl" "$bin/"
}

# "least" is how many tests pass on etcd. A suite that skips more of them has not passed.
case $kind in
3.7)
	server_with_etcd_tools
	least=83 flags=(-test.timeout 15m)
	# The short run leaves out the test that asks for the hash of every revision, all but two clusters of TestAuthority, and the variants with
	# certificates, except for those of puts.
	[ -n "${LONG:-}" ] || least=82 flags=(-test.skip '^TestVerifyHashKVAfterCompact$|^TestAuthority$/Size:_3|^TestAuthority$/https?:|^TestAuthority$/unixs|^Test([^K]|KV[^P])/TLS_and|^TestVerify/./TLS_and|^TestMember/././TLS_and|^TestMember/./././TLS_and')
	;;
3.6)
	server_with_etcd_tools
	least=76
	;;
agent)
	"$here/../../../tools/agent/programs.sh" "$SERVER" "$bin"
	least=12 flags=(-test.run '^Test(KV|Txn|Watch|Lease)' -test.skip '^Test.*/^Client(Auto)?TLS$')
	;;
*)
	echo "suite.sh: there is no suite $kind; there are 3.7, 3.6 and agent" >&2
	exit 2
	;;
esac
if [ $# -gt 0 ]; then
	printf '%s\n' "$@" >"$WORK/tests"
	export TESTS=$WORK/tests PARTS=1
	least=$#
fi

log=$WORK/common.log status=0
LOG=$log "$here/run.sh" common "$bin" "${flags[@]}" >"$WORK/summary" || status=$?
if [ "$(grep -cE '^--- PASS|^=== EXIT' "$log")" -lt $least ]; then
	grep -B 3 '^--- SKIP' "$log" || true
	echo "suite.sh: fewer than $least tests have run"
	exit 1
fi
# The output of each failed test, without the lines that only tell of starting and stopping processes.
awk '/^=== RUN +[^\/]*$/ { text = "" }
	!/^        / { keep = !/^    logger\.go/ }
	keep { text = text $0 "\n" }
	/^=== EXIT/ { printf "%s", text; text = "" }' "$log"
cat "$WORK/summary"
exit $status
