#!/bin/bash
# The store's client of object storage, and repositories of backups in it, on a real S3-compatible server (s3.sh) and on emulators (emulators.sh): *StoreCheck of store/repository.
#   check.sh [MAVEN-OPTION...]    in the clear; with TLS=1 the S3 server takes TLS alone
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
dir=$(mktemp -d)
"$here/s3.sh" build
"$here/s3.sh" start "$dir"
trap '"$here/emulators.sh" stop "$dir/emulators"; "$here/s3.sh" stop "$dir"; rm -rf "$dir"' EXIT
. "$dir/env"
"$here/emulators.sh" build
"$here/emulators.sh" start "$dir/emulators"
. "$dir/emulators/env"
export no_proxy=127.0.0.1,${no_proxy:-${NO_PROXY:-}}
report=$root/store/repository/target/surefire-reports/TEST-io.kvorum.server.backup.repository.cloud
rm -f "$report".*StoreCheck.xml
"$root/mvnw" -B --no-transfer-progress -q -f "$root/pom.xml" -pl store/repository -am test -Dtest=S3StoreCheck,AzureStoreCheck,GcsStoreCheck -Dsurefire.failIfNoSpecifiedTests=false -Dkvorum.quick.skip=false "$@" || { tail -n 20 "$dir/log"; exit 1; }
# No test at all would pass, too.
for expected in S3:13 Azure:10 Gcs:11; do
	tests=$(grep -o 'tests="[0-9]*"' "$report.${expected%:*}StoreCheck.xml" | head -n 1)
	echo "object storage, ${expected%:*}: $tests"
	[ "$tests" = "tests=\"${expected#*:}\"" ]
done
