#!/bin/bash
# Checks the Java sources that are not in older-java.txt with google-java-format, the compiler's warnings and Error Prone. Any finding fails the check.
#   checks/java.sh            needs a built tree: ./mvnw -DskipTests package
#   checks/java.sh format     formats them
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. checks/common.bash
older=checks/older-java.txt
for built in store/server discovery operator; do
	[ -d $built/target/test-classes ] || { echo "checks/java.sh: $built is not built; run ./mvnw -DskipTests package first" >&2; exit 2; }
done
jdk=$(maven_jdk)

mapfile -t files < <(git ls-files --cached --others --exclude-standard '*/src/main/java/*.java' '*/src/test/java/*.java' | grep -v '^e2e/' |
	awk 'NR == FNR { older[$0]; next } { entry = $0; sub(/.*\/src\//, "", entry) } !(entry in older)' "$older" - |
	while read -r file; do [ ! -f "$file" ] || echo "$file"; done)
[ ${#files[@]} -gt 0 ] || exit 0
tools=$(java_tools)

inside=(-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms768m) # both tools work in the compiler's own packages
for package in api code comp file main model parser processing tree util; do
	inside+=("--add-exports=jdk.compiler/com.sun.tools.javac.$package=ALL-UNNAMED" "--add-opens=jdk.compiler/com.sun.tools.javac.$package=ALL-UNNAMED")
done
format() { "$jdk/bin/java" "${inside[@]}" -cp "$tools" com.google.googlejavaformat.java.Main "$@" "${files[@]}"; }

if [ "${1:-}" = format ]; then
	format --replace
	exit
fi
failed=0
unformatted=$(format --dry-run) || failed=1
[ -z "$unformatted" ] || {
	failed=1
	printf 'not formatted, mend it with checks/java.sh format:\n%s\n' "$unformatted"
}

# These checks are disabled, because they are a matter of taste or flag what Netty, picocli and tests do on purpose.
off=
for check in AddressSelection BadImport FutureReturnValueIgnored ImmutableEnumChecker InlineFormatString JdkObsolete LongDoubleConversion MissingSummary MutablePublicArray NonApiType \
	OperatorPrecedence StringConcatToTextBlock StringSplitter UnusedVariable; do
	off+=" -Xep:$check:OFF"
done
# The examples need whole frameworks, so only the suite java-examples compiles them.
mapfile -t compiled < <(printf '%s\n' "${files[@]}" | grep -v '^examples/')
out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT
classes=$(find . -path ./e2e -prune -o \( -path '*/target/classes' -o -path '*/target/test-classes' \) -prune -printf '%p:')
libraries=$(find store/server/target/quarkus-app/lib operator/target/quarkus-app/lib discovery/target/lib -name '*.jar' ! -name 'kvorum-*' -printf '%p:')
"$jdk/bin/javac" "${inside[@]/#/-J}" -d "$out" -proc:none -implicit:none --release 25 -XDcompilePolicy=simple --should-stop=ifError=FLOW \
	-processorpath "$tools" "-Xplugin:ErrorProne$off" -Werror -Xmaxwarns 1000 \
	-Xlint:all,-processing,-serial,-classfile,-this-escape,-requires-automatic,-options,-path,-try \
	-cp "$classes$libraries$tools" "${compiled[@]}" || failed=1
[ $failed = 1 ] || echo "${#files[@]} new Java files: formatted, no warnings"
exit $failed
