#!/bin/bash
# build.sh COMMIT: builds the server of a release from the git history, unless that is done, and prints the path of its program.
set -euo pipefail
e2e=$(cd "$(dirname "$0")/../.." && pwd)
out=$e2e/target/release-$(git -C "$e2e" rev-parse --verify "$1^{commit}")
mkdir -p "$e2e/target"
exec 9>"$out.lock"
flock 9
if [ ! -d "$out" ]; then
	work=$(mktemp -d)
	trap 'rm -rf "$work" "$out.partial"' EXIT
	git -C "$e2e/.." archive "$1" | tar -x -C "$work"
	"$e2e/../mvnw" -q -B --no-transfer-progress -f "$work/pom.xml" -pl store/server -am package -Dmaven.test.skip -Dkvorum.aot.skip >&2
	cp -aT "$work/store/server/target/kvorum" "$out.partial"
	mv "$out.partial" "$out"
fi
echo "$out/bin/kvorum"
