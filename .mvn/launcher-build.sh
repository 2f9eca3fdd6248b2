# shellcheck shell=sh
# The build behind ./kvorum, which sources this file in order to receive signals itself. It builds only what ./kvorum runs.
#
# 1. Take the lock. The kernel releases it when this process and Maven have ended, however they end.
# 2. Delete the output of each module whose sources changed, because Maven overlooks deleted files and old timestamps.
# 3. Run Maven. It lays the programs out in a new directory, so the files of a running cluster never change.
# 4. Point "current" at that directory, and delete the older ones that no process uses.
#
# The file "compiled" lists the sources of the modules' output. It is absent while Maven runs, so an interrupted build is repeated in full.

# shellcheck disable=SC2154 # ./kvorum sets here and state.
log=$state/build.log
progress_seconds=15

lock() { # -n to fail if another process holds the lock, or -x to wait for it
	if command -v flock >/dev/null 2>&1; then
		flock "$1" 9
	else # macOS has no flock. Perl locks the file that this shell has open.
		perl -e 'open(F, ">&=9") && flock(F, $ARGV[0] eq "-n" ? 6 : 2) or exit 1' -- "$1"
	fi
}

changed_modules() { # list of sources; prints the directory of each module that differs from "compiled", and "." for all modules
	if [ -f "$state/compiled" ] && [ -z "${KVORUM_REBUILD:-}" ]; then
		printf '%s\n' "$1" | LC_ALL=C sort - "$state/compiled" | LC_ALL=C uniq -u | cut -d' ' -f3- |
			sed -e 's|^pom\.xml$|.|' -e 's|^crds/.*|operator/crd|' -e 's|/src/.*||' -e 's|/pom\.xml$||' | sort -u
	else
		echo .
	fi
}

delete_output() { # modules...
	for module; do
		if [ "$module" = . ]; then
			rm -rf "$here"/store/*/target/launcher "$here"/operator/*/target/launcher
		else
			rm -rf "${here:?}/$module/target/launcher"
		fi
	done
}

show_progress() {
	seconds=0
	while sleep $progress_seconds 2>/dev/null && kill -0 "$maven" 2>/dev/null; do
		seconds=$((seconds + progress_seconds))
		awk -v seconds=$seconds '
			/Downloaded from/ { files++ }
			/^\[INFO\] Building .*\[[0-9]+\/[0-9]+\]$/ { step = $NF; gsub(/\[|\]/, "", step); sub(/\//, " of ", step) }
			END { print "kvorum: " seconds " s: " (step ? "module " step : NR ? "starting Maven" : "getting a JDK") (files ? ", " files " files downloaded" : "") }' "$log" >&2
	done
}

show_cause() {
	# Maven ends with the errors, followed by advice on its own options. If it did not start, the log is short.
	cause=$(sed -n -e '/^\[ERROR\] *-> \[Help/q' -e '/^\[ERROR\] To see the full stack/q' -e '/^\[ERROR\] ./p' -e '/^  symbol:/p' "$log" |
		awk '!seen[$0]++' | head -n 20 | cut -c 1-1000)
	if [ -n "$cause" ]; then printf '%s\n' "$cause"; else tail -n 20 "$log"; fi
}

interrupt() { # signal
	trap '' INT TERM HUP
	kill "$maven" "$progress" 2>/dev/null || true
	wait "$maven" 2>/dev/null || true
	rm -rf "$output"
	echo "kvorum: the build was interrupted; the next command starts it again" >&2
	trap - "$1"
	kill -s "$1" $$
}

run_maven() { # sets status
	: >"$log"
	# The two JVM options avoid full collections.
	MVNW_NOTICE_FD=8 MAVEN_OPTS="-XX:InitialRAMPercentage=6 -XX:MetaspaceSize=256m ${MAVEN_OPTS:-}" "$here/mvnw" -B -T1C \
		-Plauncher -pl store/server,operator/local -am -Dmaven.test.skip -Dkvorum.aot.skip \
		"-Dkvorum.dist=$output/store" "-Dkvorum.operator.dist=$output/operator" package </dev/null 8>&2 >>"$log" 2>&1 &
	maven=$!
	show_progress </dev/null >/dev/null 9>&- &
	progress=$!
	trap 'interrupt INT' INT
	trap 'interrupt TERM' TERM
	trap 'interrupt HUP' HUP
	status=0
	wait "$maven" || status=$?
	kill "$progress" 2>/dev/null || true
	wait "$progress" 2>/dev/null || true
	trap - INT TERM HUP
}

delete_unused_builds() {
	commands=$(ps -A -ww -o args= 2>/dev/null || cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' ' ')
	for directory in "$state"/build-*; do
		[ "$directory" != "$output" ] || continue
		case $commands in
		*"/${directory##*/}/"*) echo "kvorum: processes of an older build are still running; restart them to use the new one" >&2 ;;
		*) rm -rf "$directory" ;;
		esac
	done
}

build_locked() {
	if ! lock -n; then
		echo "kvorum: waiting for the build that another command has started; its log is $log" >&2
		lock -x || fail "cannot lock $state/lock; install flock or perl"
	fi
	sources=$("$here/.mvn/sources" list all)
	[ -n "${KVORUM_REBUILD:-}" ] || ! is_built_from "$(own_build)/operator" "$sources" || return 0

	if [ -f "$state/current" ] && [ -z "${KVORUM_REBUILD:-}" ] && [ "$sources" != "$(cat "$(own_build)/operator.sources" 2>/dev/null)" ]; then
		echo "kvorum: building again, because the sources have changed; the log is $log" >&2
	else
		echo "kvorum: building, which takes a minute or two; the log is $log" >&2
	fi
	began=$(date +%s)
	output=$state/build-$began-$$
	changed=$(changed_modules "$sources")
	rm -f "$state/compiled"
	# shellcheck disable=SC2086 # The names of modules have no spaces.
	delete_output $changed store/server
	run_maven
	if [ "$status" != 0 ]; then
		rm -rf "$output"
		# Status 1 is an orderly failure. The added lines make the next build repeat these modules, and thus those that use them.
		[ "$status" != 1 ] || [ "$sources" != "$("$here/.mvn/sources" list all)" ] ||
			printf '%s\n' "$sources" "$(printf '%s\n' "$changed" | sed 's/^./0 0 &/')" >"$state/compiled"
		show_cause >&2
		fail "the build failed with status $status; the full log is $log"
	fi
	if [ "$sources" = "$("$here/.mvn/sources" list all)" ]; then
		printf '%s\n' "$sources" | tee "$state/compiled" >"$output/operator.sources"
		printf '%s\n' "$sources" | grep -Ev '^[0-9]+ [0-9]+ (operator|crds)/' >"$output/store.sources"
	else
		echo "kvorum: the sources changed during the build, so it may lack those changes; the next command builds again" >&2
	fi
	echo "${output##*/}" >"$state/current.new"
	mv "$state/current.new" "$state/current"
	echo "kvorum: built in $(($(date +%s) - began)) s" >&2
	delete_unused_builds
}

(mkdir -p "$state" && : >>"$state/lock") || fail "cannot build, because this user cannot write $state; change its owner, or use a clone of your own"
build_locked 9>>"$state/lock"
