#!/bin/bash
# since.sh COMMIT PROGRAM: builds the release of a commit. PROGRAM has to open what it stores (stored_test.go), and members roll to PROGRAM and back
# under load (run.py). The releases are 40735180, af34a090, 4fc8031f, f4fb4732, 2f309a73, d7a6619, 6336d31, and 6848120, which says that it is etcd 3.6.
set -euo pipefail
program=$(realpath "$2")
cd "$(dirname "$0")"
older=$(./build.sh "$1")
# The harmful requests are those that stop 0.8.0.
tests=StoredData
[ "$(git rev-parse "$1")" != "$(git rev-parse 40735180)" ] || tests+='|HarmfulRequests'
go test . -count=1 -v -run "$tests" -old "$older" -server "$program"
if ! git merge-base --is-ancestor f4fb4732 "$1"; then
	export RELEASE=$older
	older=$PWD/before-0.5.sh
fi
[ -z "${PEERS_BIN:-}" ] || go test ../../compatibility/mixed -count=1 -v -run PreviousRelease -previous "$older" -server "$program" -peers "$PEERS_BIN"
python3 run.py "$older" "$program"
