#!/bin/bash
# last-release.sh OLD NEW: members roll from OLD, the program of the last release, to NEW and back under load (run.py).
# NEW also has to cope with the requests that stop OLD, and OLD has to open the directories of NEW.
set -euo pipefail
old=$(realpath "$1")
new=$(realpath "$2")
cd "$(dirname "$0")"
go test . -count=1 -v -run HarmfulRequests -old "$old" -server "$new"
[ -z "${PEERS_BIN:-}" ] || go test ../../compatibility/mixed -count=1 -v -run PreviousRelease -previous "$old" -server "$new" -peers "$PEERS_BIN"
python3 run.py "$old" "$new"
