#!/bin/bash
# Compares the five libraries of docs/java.md with the last release. It builds both versions, which takes minutes.
# It fails if japicmp finds a change that breaks an application's classes or sources.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. checks/common.bash
release=$(last_release)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Prints the paths with the separator of japicmp.
jars() { # directory find-expression...
	find "$@" -name '*.jar' ! -name '*-sources.jar' ! -name '*-javadoc.jar' | sort | paste -sd';' | grep . ||
		{ echo "checks/api.sh: $1 has no libraries; delete it, and run this check again" >&2; exit 2; }
}

released=$PWD/checks/target/maven-$release
if [ ! -d "$released" ]; then
	git archive --prefix=source/ "$release" | tar -x -C "$work"
	KVORUM_JDK=$(maven_jdk) "$work/source/release/maven.sh" "$released.partial" -q -Dmaven.javadoc.skip
	mv "$released.partial" "$released"
fi
release/maven.sh "$work/maven" -q -Dmaven.javadoc.skip

# The other jars are only dependencies of these, so their classes may change.
documented=(-regex '.*/kvorum-\(discovery\|fabric8\|junit\|spring-cloud\|stork\)-[^/]*')
old=$(jars "$released" "${documented[@]}")
new=$(jars "$work/maven" "${documented[@]}")
old_class_path=$(jars "$released" | tr ';' :)
new_class_path=$(jars "$work/maven" | tr ';' :)

# Quarkus' log manager would print an error at the exit.
tools=$(java_tools | tr : '\n' | grep -v jboss-logmanager | paste -sd:)
# The classes of other projects are not compared.
# The regular expression comes last, because japicmp loops forever if an option follows it.
timeout 900 "$(maven_jdk)/bin/java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$tools" japicmp.JApiCmp --old "$old" --new "$new" \
	--old-classpath "$old_class_path" --new-classpath "$new_class_path" \
	--only-incompatible --error-on-binary-incompatibility --error-on-source-incompatibility \
	--ignore-missing-classes-by-regex '^(?!io\.kvorum\.).*' >"$work/report" 2>&1 || {
	cat "$work/report"
	echo "checks/api.sh: the comparison with release $release failed; keep each old declaration, and add the new one beside it" >&2
	exit 1
}
echo "$(tr ';' '\n' <<<"$old" | wc -l) libraries: compatible with release $release"
