#!/bin/bash
# Backups of a cluster under load, into a folder and into object storage with TLS (s3.sh, emulators.sh), and what is restored from them.
#   run.sh PROGRAM [-measure] [-short] [-clouds]
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
dir=$(mktemp -d)
"$here/s3.sh" build
TLS=1 "$here/s3.sh" start "$dir"
trap '"$here/emulators.sh" stop "$dir/emulators"; "$here/s3.sh" stop "$dir"; rm -rf "$dir"' EXIT
. "$dir/env"
"$here/emulators.sh" build
"$here/emulators.sh" start "$dir/emulators"
. "$dir/emulators/env"
export no_proxy=127.0.0.1,${no_proxy:-${NO_PROXY:-}}
export S3_OBJECTS=$dir/objects/$S3_BUCKET
cd "$here/../.."
go run ./tools/backup -server "$@"
