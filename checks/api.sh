#!/bin/bash
# Compares the published libraries with the last release, which it builds from the Git history.
# It fails if japicmp finds a change that breaks an application's classes or sources.
#   checks/api.sh        compares the two libraries in the server; needs a built tree: ./mvnw -DskipTests package
#   checks/api.sh all    compares all libraries as release/maven.sh builds them, which takes minutes
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. checks/common.bash
release=$(last_release)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Prints the paths with the separator of japicmp.
jars() { # directory find-expression...
	find "$@" ! -name '*-sources.jar' ! -name '*-javadoc.jar' | sort | paste -sd';' | grep . ||
		{ echo "checks/api.sh: $1 has no libraries; run ./mvnw -DskipTests package first" >&2; exit 2; }
}

case ${1:-} in
'')
	published=(-regex '.*kvorum-\(protocol\|client\)-[^/]*\.jar')
	new=$(jars store/server/target/kvorum "${published[@]}")
	server=$(e2e/reliability/roll/build.sh "$release")
	old=$(jars "${server%/bin/kvorum}" "${published[@]}")
	;;
all)
	released=$PWD/checks/target/maven-$release
	if [ ! -d "$released" ]; then
		git archive --prefix=source/ "$release" | tar -x -C "$work"
		KVORUM_JDK=$(maven_jdk) "$work/source/release/maven.sh" "$released.partial" -q -Dmaven.javadoc.skip
		mv "$released.partial" "$released"
	fi
	release/maven.sh "$work/maven" -q -Dmaven.javadoc.skip
	old=$(jars "$released" -name '*.jar')
	new=$(jars "$work/maven" -name '*.jar')
	;;
*)
	echo "Usage: checks/api.sh [all]" >&2
	exit 2
	;;
esac

# Quarkus' log manager would print an error at the exit.
tools=$(java_tools | tr : '\n' | grep -v jboss-logmanager | paste -sd:)
# The classes of other projects are not compared. Each new protobuf field adds methods to an OrBuilder, which only generated classes implement.
# The regular expression comes last, because japicmp loops forever if an option follows it.
timeout 900 "$(maven_jdk)/bin/java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$tools" japicmp.JApiCmp --old "$old" --new "$new" \
	--old-classpath "${old//;/:}" --new-classpath "${new//;/:}" \
	--only-incompatible --error-on-binary-incompatibility --error-on-source-incompatibility \
	--exclude 'io.kvorum.protocol.*OrBuilder' --ignore-missing-classes-by-regex '^(?!io\.kvorum\.).*' >"$work/report" 2>&1 || {
	cat "$work/report"
	echo "checks/api.sh: the comparison with release $release failed; keep each old declaration, and add the new one beside it" >&2
	exit 1
}
echo "$(tr ';' '\n' <<<"$old" | wc -l) libraries: compatible with release $release"
