#!/usr/bin/env bash
# maven.sh OUT [MAVEN-OPTION...]   builds the Java library, with sources and Javadoc, into the Maven repository OUT
set -euo pipefail
[ $# -gt 0 ] || { echo "Usage: release/maven.sh OUT [MAVEN-OPTION...]" >&2; exit 2; }
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
out=$1
shift
version=$(sed -n 's/^  <version>\(.*\)<\/version>/\1/p' "$root/pom.xml")
modules=(store/protocol store/client discovery integrations/fabric8 integrations/junit integrations/spring-cloud integrations/stork)

# Two builds of one tree share target/library, so the second one waits.
mkdir -p "$root/target"
exec 9>"$root/target/library.lock"
flock --timeout 1800 9
"$root/mvnw" -B --no-transfer-progress -Plibrary -Dmaven.test.skip -pl ".,$(IFS=,; echo "${modules[*]}")" package "$@" >&2

for module in . "${modules[@]}"; do
	name=$(sed -n 's/^  <artifactId>\(.*\)<\/artifactId>/\1/p' "$root/$module/pom.xml")
	to=$out/io/kvorum/$name/$version
	mkdir -p "$to"
	cp "$root/$module/pom.xml" "$to/$name-$version.pom"
	[ "$module" = . ] || cp "$root/$module/target/library/$name-$version"*.jar "$to/"
	for file in "$to"/*.pom "$to"/*.jar; do
		[ ! -e "$file" ] || sha1sum "$file" | cut -d' ' -f1 | tr -d '\n' >"$file.sha1"
	done
done
