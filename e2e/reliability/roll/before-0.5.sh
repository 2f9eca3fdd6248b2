#!/bin/bash
# Runs $RELEASE after the step that docs/upgrade.md asks for on the way back to 0.4 or earlier: it deletes the placeholders of etcd's files.
set -euo pipefail
previous=
for word in "$@"; do
	if [[ $previous == --data-dir || $word == --data-dir=* ]]; then
		member=${word#--data-dir=}/member
		[ ! -e "$member/wal/placeholder.wal" ] || rm "$member/wal/placeholder.wal" "$member/snap/db"
		rmdir "$member/wal" "$member/snap" 2>/dev/null || true
	fi
	previous=$word
done
exec "$RELEASE" "$@"
