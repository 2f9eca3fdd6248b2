#!/bin/bash
# Checks the lists checks/older-*.txt: each entry has a file, and a list gains an entry only when Git sees an exempt file move.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. checks/common.bash
release=$(last_release)
failed=0

# Turns paths into entries. The Java list leaves out the module.
entries() { sed -E 's,[^[:space:]]*/src/([^[:space:]]*\.java),\1,g'; }

# Prints the entries that may be in the list. It follows each change of the list since the release, so a removed entry cannot return.
allowed() { # list
	local kept from=$release to
	kept=$(git show "$release:$1")
	for to in $(git rev-list --reverse --first-parent "$release..HEAD" -- "$1"); do
		kept=$(with_moves "$kept" "$from" "$to" | grep -xFf <(git show "$to:$1") || true)
		from=$to
	done
	with_moves "$kept" "$from"
}

with_moves() { # entries commit [commit]
	echo "$1"
	git diff --name-status --find-renames -l0 --diff-filter=R "${@:2}" | entries |
		awk -F'\t' 'NR == FNR { exempt[$0]; next } $2 in exempt { print $3 }' <(echo "$1") -
}

# Reports each entry that is not on standard input.
require() { # list problem
	! grep -vxFf - "$1" | awk -v list="$1" -v problem="$2" '{ print list " lists " $0 ", which " problem }' | grep .
}

existing=$(new_files /dev/null | entries)
for list in checks/older-*.txt; do
	# An entry without a file would exempt the next file of that name.
	require "$list" "does not exist; delete that line" <<<"$existing" || failed=1
	require "$list" "was not exempt; delete that line and fix the findings, or stage the move with git add" <<<"$(allowed "$list")" || failed=1
done
exit $failed
