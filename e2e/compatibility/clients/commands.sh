#!/bin/bash
# Compares the output of kvorum put, get, del, watch and status with that of etcdctl from PEERS_BIN, byte for byte,
# against the running member at ENDPOINTS. KVORUM is the program (default: the built server).
set -euo pipefail
kvorum=${KVORUM:-$(dirname "$0")/../../../store/server/target/kvorum/bin/kvorum}
etcdctl=${PEERS_BIN:?}/etcdctl
export ETCDCTL_ENDPOINTS=${ENDPOINTS:?} ETCDCTL_DIAL_TIMEOUT=30s ETCDCTL_COMMAND_TIMEOUT=30s
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
passed=0 failed=0

reset() {
	"$etcdctl" del --prefix '' >/dev/null
	printf '\nput a/1 z\nput a/2 "two\\nlines"\nput a/3 ""\nput b "<\\xff\\x00é\\u00a0>"\n\n\n' | "$etcdctl" txn >/dev/null
}

# Writes change the revisions and the Raft index between the two runs.
mask() { sed -E 's/(revision|Index)":[0-9]+/\1":N/g'; }

judge() { # description; compares the files "ours" and "theirs"
	if [ -s "$work/theirs" ] && cmp -s "$work/ours" "$work/theirs"; then
		passed=$((passed + 1)) && echo "ok   $*"
	else
		failed=$((failed + 1)) && echo "FAIL $*"
		diff -a "$work/ours" "$work/theirs" || true
	fi
}

reads() {
	"$kvorum" "$@" >"$work/ours"
	"$etcdctl" "$@" >"$work/theirs"
	judge "$@"
}

writes() {
	reset && { "$kvorum" "$@" <<<input && "$etcdctl" get --prefix ''; } | mask >"$work/ours"
	reset && { "$etcdctl" "$@" <<<input && "$etcdctl" get --prefix ''; } | mask >"$work/theirs"
	judge "$@"
}

# The program after "--" fails at the last event, which ends both watches.
watches() {
	# shellcheck disable=SC2016 # The program's own shell expands the variables.
	local program=(-- sh -c 'env | grep ^ETCD_WATCH_ | sort; [ "$ETCD_WATCH_EVENT_TYPE" != \"DELETE\" ]')
	timeout 60 "$kvorum" watch "$@" "${program[@]}" >"$work/ours" 2>/dev/null || true
	timeout 60 "$etcdctl" watch "$@" "${program[@]}" >"$work/theirs" 2>/dev/null || true
	judge watch "$@"
}

writes put a/1 new --prev-kv
writes put stdin
writes put a/1 --ignore-value --prev-kv -w json
writes del a/ --prefix --prev-kv
writes del a/2 b --range --prev-kv -w json
writes del a/3 --from-key

reset
revision=$("$etcdctl" get b -w fields | sed -n 's/^"ModRevision" : //p')
"$etcdctl" put a/1 changed --lease "$("$etcdctl" lease grant 600 | cut -d' ' -f2)" >/dev/null
reads get --prefix ''
reads --hex get a/2 c
reads get a/ --prefix --keys-only --sort-by MODIFY --order descend --limit 2
reads get a/1 --from-key --print-value-only --rev "$revision" --consistency s
reads get a/ --prefix --limit 1 -w json
reads get a/ --prefix --min-mod-rev $((revision + 1))

"$etcdctl" del b >/dev/null
watches --prefix '' --rev "$revision" --prev-kv
watches a/1 c --rev "$revision" -w json

"$kvorum" status -w json | mask >"$work/ours"
"$etcdctl" endpoint status -w json | mask >"$work/theirs"
judge status -w json

"$etcdctl" compact $((revision + 1)) >/dev/null
{ timeout 60 "$kvorum" watch b --rev "$revision" 2>/dev/null || echo "exit $?"; } >"$work/ours"
{ timeout 60 "$etcdctl" watch b --rev "$revision" 2>/dev/null || echo "exit $?"; } >"$work/theirs"
judge watch of a compacted revision

# The command that an error prints must work when it is pasted into a shell.
advises() { # arguments of a command that fails
	local advice
	advice=$(cd "$work" && "$kvorum" "$@" --data-dir "$work/new data" 2>&1 | sed -n 's/.*, run: //p') || true
	(cd "$work" && PATH=${kvorum%/*}:$PATH sh -c "$advice" 2>&1 | grep -o 'into .*/new data' >ours) || true
	echo "into $work/new data" >"$work/theirs"
	judge advice of "$@"
	rm -rf "$work/new data"
}
kvorum=$(realpath "$kvorum")
snapshot="$work/it's #1.db"
"$etcdctl" snapshot save "$snapshot" >/dev/null 2>&1
gzip -k "$snapshot"
advises restore "$snapshot"
advises import "$snapshot.gz"

echo "$passed passed, $failed failed"
[ $failed = 0 ]
