#!/bin/bash
# Checks voting.pml with Spin. Each cluster must keep all guarantees, and each variant without a rule must break the named one.
set -euo pipefail
model=$(realpath "$(dirname "$0")/voting.pml")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cp "$model" .

# Prints the guarantee that the model breaks with these options, or "none". The file steps then has the counterexample.
broken() {
	rm -f voting.pml.trail
	spin "${@/#/-D}" -a voting.pml >&2
	cc -O1 -w -DSAFETY -DNOREDUCE -DNOFAIR -o pan pan.c
	./pan -E -n -w24 >search
	if [ -f voting.pml.trail ]; then
		./pan -S -r voting.pml.trail | grep -E '^ *(member [0-9]|[A-Z_]+$)' | tr -s ' ' >steps
		tail -n 1 steps | tr -d ' '
	elif grep -q 'errors: 0' search && ! grep -qE 'too small|not completed' search; then
		echo none
	else
		cat search >steps
		echo unknown
	fi
}

passed=0 failed=0
expect() { # the broken guarantee, options...
	local found
	: >steps
	found=$(broken "${@:2}")
	echo "${*:2}: breaks $found, $(grep -oE '[0-9]+ states, stored' search)"
	if [ "$found" = "$1" ]; then
		passed=$((passed + 1))
	else
		failed=$((failed + 1))
		echo "The model should break $1 with these options."
		cat steps
	fi
}

promotion=(CHANGES=1 VOTERS=3 LEARNERS=4)
silent=(SILENT=1 LEN=2 FAULTS=3)
expect none VOTERS=7
expect none VOTERS=7 LEN=2 TERMS=4 FAULTS=3
expect none VOTERS=7 LEN=2 CHANGES=1
expect none "${promotion[@]}"
expect none CHANGES=1 VOTERS=3
expect none CHANGES=1 VOTERS=1 LEARNERS=6
expect none "${silent[@]}"

expect DURABLE NO_DOUBT LEN=2
expect ONE_LEADER NO_NEW_TERM LEN=2
expect DURABLE NO_TERM_BOUND LEN=2 TERMS=4
expect PROGRESS NO_UNANIMITY LEN=2
expect KNOWN_COMMIT NO_KNOWN_COMMIT LEN=2
expect KNOWN_COMMIT NO_VETO "${silent[@]}"
expect DURABLE NO_PENDING_VOTER CHANGES=1 VOTERS=3 LEN=2
expect DURABLE NO_LEARNERS "${promotion[@]}" LEN=2
expect PROGRESS NO_COMMIT_IN_REQUEST "${promotion[@]}" LEN=2

echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
