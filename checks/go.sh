#!/bin/bash
# Checks the Go files that are not in older-go.txt with go vet and staticcheck. Any finding fails the check.
#   checks/go.sh       needs Go 1.27; installs staticcheck into checks/target
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. checks/common.bash
command -v go >/dev/null || { echo "checks/go.sh: go is missing. Install Go 1.27: https://go.dev/doc/install" >&2; exit 2; }
# These are the two names of one release.
STATICCHECK=2026.2.2
STATICCHECK_MODULE=v0.8.2
older=checks/older-go.txt
failed=0

# With the compiler flags of e2e/ci, the analysis and the suites share the compiled packages.
GOFLAGS="$(go env GOFLAGS) -trimpath -gcflags=all=-dwarf=false"
export GOFLAGS CGO_ENABLED=0

mapfile -t files < <(new_files $older '*.go')
tools=$PWD/checks/target/staticcheck-$STATICCHECK
# Cached findings have absolute paths, so those of another checkout would match no exemption.
export STATICCHECK_CACHE=$PWD/checks/target/staticcheck-cache
[ -x "$tools/bin/staticcheck" ] || install_go_program "$tools" "staticcheck=$STATICCHECK" "honnef.co/go/tools/cmd/staticcheck@$STATICCHECK_MODULE" || {
	echo "checks/go.sh: staticcheck $STATICCHECK could not be installed; see the error above" >&2
	exit 2
}

# Both tools analyze whole packages, so this drops the findings in exempt files, with their indented details. Any other failure stays one.
report() { # module command...
	local output status=0
	output=$(cd "$1" && "${@:2}" 2>&1) || status=$?
	[ $status != 0 ] || return 0
	if [ $status != 1 ] || [ -z "$output" ]; then
		printf '%s\nchecks/go.sh: %s exited with status %d in %s\n' "$output" "$2" $status "$1"
		return 1
	fi
	awk -F: -v module="$1" '
		FILENAME == ARGV[1] { older[$0]; next }
		/^# / { next }
		/^[^ \t:]+\.go:/ { sub(/^(\.\/)?/, module "/") }
		/^[^\t]/ { exempt = $1 in older }
		!exempt { print; found = 1 }
		END { exit found }' $older - <<<"$output"
}

analyze() { # module package-or-file...
	# A compiler error ends the analysis, so it counts in an exempt file too.
	go -C "$1" list -export -test -buildvcs=false "${@:2}" >/dev/null || { failed=1; return; }
	report "$1" go vet "${@:2}" || failed=1
	report "$1" "$tools/bin/staticcheck" "${@:2}" || failed=1
}

declare -A packages=() # the directories with new files, by module
for file in "${files[@]}"; do
	module=$(dirname "$file")
	until [[ -f $module/go.mod || $module = . ]]; do module=$(dirname "$module"); done
	inside=./${file#"$module"/}
	if grep -q '^//go:build ' "$file" && [[ $(go -C "$module" list -e -find -f ' {{join .IgnoredGoFiles " "}} ' "${inside%/*}") == *" ${file##*/} "* ]]; then
		analyze "$module" "$inside" # Its build constraint leaves it out of the package.
	else
		packages[$module]+=${inside%/*}$'\n'
	fi
done
for module in "${!packages[@]}"; do
	mapfile -t directories < <(printf %s "${packages[$module]}" | sort -u)
	analyze "$module" "${directories[@]}"
done
[ $failed = 1 ] || echo "${#files[@]} new Go files: nothing found"
exit $failed
