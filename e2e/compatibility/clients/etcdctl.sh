#!/bin/bash
# Every etcdctl command that the server supports, against the running three-member cluster of ENDPOINTS (host:port,...), with etcdctl from PEERS_BIN.
# Members in other states are started here, from KVORUM (default: the built server). With the argument "states" only they are asked.
# QUICK=1 leaves out `check perf`, which takes a minute. The last line is "N passed, N failed".
set -uo pipefail
: "${PEERS_BIN:?}"
here=$(dirname "$0")
kvorum=${KVORUM:-$here/../../../store/server/target/kvorum/bin/kvorum}
passed=0 failed=0
ctl() { "$PEERS_BIN/etcdctl" --endpoints "${E:-$ENDPOINTS}" --command-timeout 20s "$@" 2>&1; }

is() { # name pattern text: the whole text must match the extended regular expression
	if [[ $3 =~ ^($2)$ ]]; then
		passed=$((passed + 1)) && echo "ok   $1"
	else
		failed=$((failed + 1)) && printf 'FAIL %s: wanted %s, got:\n%s\n' "$1" "$2" "$3"
	fi
}

forms() { # state pattern question...: each in each output form; the pattern is for what is printed and the exit code, which is 2 after a panic
	local state=$1 pattern=$2 form question
	shift 2
	for question; do
		for form in simple table json fields; do
			[[ $question != alarm* || $form != table ]] || continue # etcdctl has no such table
			# shellcheck disable=SC2086
			is "$question -w $form, $state" "$pattern" "$(ctl $question -w $form; echo "exit $?")"
		done
	done
}
answered='.*exit 0'
questions=("endpoint status" "endpoint status --cluster" "endpoint hashkv" "endpoint health" "member list" "alarm list")

await() { # name pattern command...: asks until the answer matches, for at most 120 s
	local name=$1 pattern=$2 end=$((SECONDS + 120)) told
	shift 2
	until told=$(ctl "$@"); [[ $told =~ ^($pattern)$ ]] || [ $SECONDS -ge $end ]; do sleep 0.1; done
	is "$name" "$pattern" "$told"
}
watched() { # count command...: awaits so many lines of a command that never ends, for at most 60 s, and adds what follows within a second
	local count=$1 output line
	shift
	exec {output}< <(exec timeout 60 "$PEERS_BIN/etcdctl" --endpoints "$ENDPOINTS" "$@")
	while IFS= read -r -t $((count-- > 0 ? 60 : 1)) -u "$output" line; do echo "$line"; done
	kill $! 2>/dev/null
}
cluster() { TLS= NAME= "$here/../../cluster" "$@" || exit 1; }
states() {
	local E id first second peer1 peer2 flags=(--heartbeat-interval 50 --election-timeout 500)
	first=$(cluster start "$kvorum" "$work/source" 1 0 "${flags[@]}") || exit 1
	E=$first
	await "a member to back up" OK put kept value
	is backup "$answered" "$("$kvorum" backup --endpoints "http://$first" --destination "$work/backups" --id one 2>&1; echo "exit $?")"
	cluster stop "$work/source"
	first=$(cluster create "$kvorum" "$work/restored" 1 0 "${flags[@]}") || exit 1
	read -r _ _ _ peer1 _ < <(cluster members "$work/restored")
	is restore "$answered" "$("$kvorum" restore --destination "$work/backups" --latest --name m0 --data-dir "$work/restored/m0" \
		--initial-cluster "m0=$peer1" --initial-advertise-peer-urls "$peer1" 2>&1; echo "exit $?")"
	cluster restart "$work/restored"
	E=$first
	await "the restored member serves" $'kept\nvalue' get kept
	forms "just restored" "$answered" "${questions[@]}"

	peer2=$(cluster add "$work/restored" learner) || exit 1
	await "a learner is added" '.*added as learner.*' member add learner --learner --peer-urls "$peer2"
	forms "before a learner has started" "$answered" "member list" "endpoint status --cluster"
	id=$(ctl member list | sed -nE 's/^([0-9a-f]+), unstarted, .*/\1/p')
	cluster restart "$work/restored" learner
	second=$(cluster members "$work/restored" | awk '$1 == "learner" {print $3}')
	E=$second
	await "the learner serves" '.*"IsLearner" : true.*' endpoint status -w fields
	forms "of a learner" "$answered" "endpoint status"
	forms "of a learner" '.*rpc not supported for learner.*exit 1' "endpoint hashkv" "member list" "alarm list"

	E=$first
	await "the learner is promoted" '.*promoted in cluster.*' member promote "$id"
	cluster kill "$work/restored" learner
	await "one of two has no leader" '.*etcdserver: no leader.*' endpoint status -w json
	forms "without a leader" "$answered" "endpoint status" "endpoint hashkv" "member list --consistency=s"
	forms "without a leader" '.*(deadline exceeded|DeadlineExceeded|no leader).*exit 1' {"endpoint health","alarm list"}" --command-timeout=100ms"
	cluster kill "$work/restored"
}
finish() {
	echo "$passed passed, $failed failed"
	exit $((failed > 0))
}

work=$(mktemp -d) || exit 1
trap '[ $? = 0 ] || tail -n 20 "$work"/*/*.log; cluster stop "$work/source"; cluster stop "$work/restored"; rm -rf "$work"' EXIT
[ "${1:-}" = states ] || : "${ENDPOINTS:?}"
states
[ "${1:-}" != states ] || finish
one=${ENDPOINTS%%,*}

# What people ask of a new cluster first: nothing was written yet.
forms "without a key" "$answered" "${questions[@]}"
is "endpoint status, nothing to divide by" '(0%\s*){3}' "$(ctl endpoint status | cut -d, -f7 | tr -d ' ')"
is put OK "$(ctl put a/1 one)"
is "put --prev-kv" $'OK\na/1\none' "$(ctl put --prev-kv a/1 uno)"
is "put --ignore-value" OK "$(ctl put --ignore-value a/1)"
is get $'a/1\nuno' "$(ctl get a/1)"
ctl put a/2 two >/dev/null
ctl put a/3 three >/dev/null
is "get --prefix" $'a/1\nuno\na/2\ntwo\na/3\nthree' "$(ctl get --prefix a/)"
is "get --prefix --limit" $'a/1\nuno' "$(ctl get --prefix a/ --limit 1)"
is "get range" $'a/1\nuno\na/2\ntwo' "$(ctl get a/1 a/3)"
is "get --keys-only" $'a/1\n\na/2' "$(ctl get --keys-only a/1 a/3)"
is "get --print-value-only" two "$(ctl get --print-value-only a/2)"
is "get --count-only" $'.*"Count" : 3.*' "$(ctl get --prefix --count-only -w fields a/)"
is "get --order --sort-by" $'a/3\nthree\na/2\ntwo\na/1\nuno' "$(ctl get --prefix a/ --order=DESCEND --sort-by=KEY)"
is "get --from-key" $'a/3\nthree' "$(ctl get --from-key a/3 --limit 1)"
is "get --stream" $'a/1\nuno\na/2\ntwo\na/3\nthree' "$(ctl get --stream --prefix a/)"
is "get --consistency=s" $'a/1\nuno' "$(ctl get --consistency=s a/1)"
rev=$(ctl get a/1 -w json | sed -E 's/.*"header":\{[^}]*"revision":([0-9]+).*/\1/')
ctl put a/1 eins >/dev/null
is "get --rev" $'a/1\nuno' "$(ctl get --rev "$rev" a/1)"
is "del" 1 "$(ctl del a/3)"
is "del --prev-kv" $'1\na/2\ntwo' "$(ctl del --prev-kv a/2)"
is "txn" $'SUCCESS\n\nOK\n\na/1\nzwei' "$(ctl txn <<<$'value("a/1") = "eins"\n\nput a/1 zwei\nget a/1\n\nput a/1 nie\n')"
is "txn, failure branch" $'FAILURE\n\na/1\nzwei' "$(ctl txn <<<$'mod("a/1") = "1"\n\nput a/1 nie\n\nget a/1\n')"
is "watch from a revision" $'PUT\na/1\neins\nPUT\na/1\nzwei' "$(watched 6 watch --rev $((rev + 1)) a/1)"
is "compaction" "compacted revision $rev" "$(ctl compaction "$rev")"
is "compaction twice" '.*mvcc: required revision has been compacted.*' "$(ctl compaction "$rev")"
is "get of a compacted revision" '.*mvcc: required revision has been compacted.*' "$(ctl get --rev $((rev - 1)) a/1)"
lease=$(ctl lease grant 100 | sed -E 's/lease ([0-9a-f]+) granted with TTL\(100s\)/\1/')
is "lease grant" '[0-9a-f]{16}' "$lease"
is "put --lease" OK "$(ctl put --lease "$lease" leased x)"
is "lease timetolive --keys" "lease $lease granted with TTL\(100s\), remaining\(9[0-9]s\), attached keys\(\[leased\]\)" "$(ctl lease timetolive --keys "$lease")"
is "lease list" $'found 1 leases\n'"$lease" "$(ctl lease list)"
is "lease keep-alive" "lease $lease keepalived with TTL\(100\)" "$(ctl lease keep-alive --once "$lease")"
is "lease revoke" "lease $lease revoked" "$(ctl lease revoke "$lease")"
is "a revoked lease takes its keys" "" "$(ctl get leased)"
is "member list" '([0-9a-f]+, started, m[0-2], http://127.0.0.1:[0-9]+, http://127.0.0.1:[0-9]+, false\s*){3}' "$(ctl member list)"
is "endpoint health" '(127.0.0.1:[0-9]+ is healthy: successfully committed proposal: took = [0-9.a-zµ]+\s*){3}' "$(ctl endpoint health)"
is "endpoint status" '(127.0.0.1:[0-9]+, [0-9a-f]+, 3\.7\.4, .*\s*){3}' "$(ctl endpoint status)"
is "endpoint hashkv --cluster" '(http://127.0.0.1:[0-9]+, [0-9]+, [0-9]+\s*){3}' "$(ctl --endpoints "$one" endpoint hashkv --cluster)"
is "one hash on all members" 1 "$(ctl endpoint hashkv | cut -d, -f2 | sort -u | wc -l)"
leader=$(ctl endpoint status -w json | python3 -c 'import json,sys
for e in json.load(sys.stdin):
    s=e["Status"]
    if s["leader"]==s["header"]["member_id"]: print(e["Endpoint"])')
target=$(ctl endpoint status -w json | python3 -c 'import json,sys
for e in json.load(sys.stdin):
    s=e["Status"]
    if s["leader"]!=s["header"]["member_id"]: print(format(s["header"]["member_id"],"x")); break')
is "move-leader" "Leadership transferred from [0-9a-f]+ to $target" "$(E=$leader ctl move-leader "$target")"
is "member add --learner" $'Member +[0-9a-f]+ added as learner to cluster +[0-9a-f]+\n.*' "$(sleep 0; for i in $(seq 300); do o=$(ctl member add extra --learner --peer-urls=http://127.0.0.1:9); [[ $o == *unhealthy* ]] || break; sleep 0.2; done; echo "$o")"
extra=$(ctl member list | sed -nE 's/^([0-9a-f]+), unstarted, .*/\1/p')
is "member promote, not caught up" '.*can only promote a learner member which is in sync with leader.*' "$(ctl member promote "$extra")"
is "member remove" "Member +$extra removed from cluster +[0-9a-f]+" "$(ctl member remove "$extra")"
is "defrag" '(Finished defragmenting etcd member\[127.0.0.1:[0-9]+\].*\s*){3}' "$(ctl defrag)"
# No write failed, and they kept their pace; how long the slowest took is a figure of the machine too.
[ -n "${QUICK:-}" ] || is "check perf" '[^E]*PASS: Throughput is 1[0-9]{2} writes/s.*Slowest request took.*Stddev.*' "$(ctl check perf --load=s 2>&1 | tr '\r\n' '  ')"
is "version" '.*etcdctl version: 3\.7\.4.*' "$(ctl version)"
finish
