#!/bin/bash
# with-cluster.sh VARIABLE PROGRAM MEMBERS COMMAND...
# Runs a command beside a new cluster, whose endpoints (host:port,...) it finds in the variable. TLS is passed on to e2e/cluster.
# If the command fails, the end of each member's log is printed, and the cluster's directory stays.
set -euo pipefail
variable=$1 program=$2 members=$3
shift 3
cluster=$(dirname "$0")/cluster
dir=$(mktemp -d "${WORK:-${TMPDIR:-/tmp}}/cluster.XXXXXX")
finish() {
	local status=$?
	"$cluster" stop "$dir"
	if [ $status = 0 ]; then rm -rf "$dir"; else tail -n 8 "$dir"/*.log; fi
}
endpoints=$("$cluster" start "$program" "$dir" "$members" 0)
trap finish EXIT
export "$variable=$endpoints"
"$@"
