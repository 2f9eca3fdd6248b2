#!/bin/bash
# Tests the site that site/build has built, in a real Chromium.
#   run.sh [NODE-OPTION ...]    e.g. --test-name-pattern=diagram
# Environment: CHROMIUM     the browser (default: chromium on PATH)
#              SCREENSHOTS  a directory for pictures of the diagrams and of some pages
set -euo pipefail
here=$(dirname "$0")
CHROMIUM=${CHROMIUM:-$(command -v chromium || command -v chromium-browser || command -v google-chrome || true)}
if [ -z "$CHROMIUM" ] || ! command -v npm >/dev/null; then
	echo "site: Chromium or npm is missing; install chromium, nodejs and npm" >&2
	exit 1
fi
if [ ! -f "$here/../../../site/target/html/index.html" ]; then
	echo "site: the site is not built; run site/build" >&2
	exit 1
fi
export CHROMIUM
timeout 600 npm install --loglevel=error --no-fund --no-audit --no-package-lock --ignore-scripts --prefix "$here"
exec node --test "$@" "$here"/*.test.js
