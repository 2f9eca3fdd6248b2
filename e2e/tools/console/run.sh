#!/bin/bash
# The console in a real Chromium: first against a mock server, then against real members.
#   run.sh [NODE-OPTION ...]    e.g. --test-name-pattern=token
# Environment: CHROMIUM  the browser (default: chromium on PATH)
# Needs Node.js 26 and the built operator. As root everything runs in a network namespace of its own; else ports 2379 to 2382 must be free.
set -euo pipefail
cd "$(dirname "$0")"
browser=${CHROMIUM:-$(command -v chromium || command -v chromium-browser || command -v google-chrome || true)}
if [ -z "$browser" ] || ! command -v node >/dev/null; then
	echo "console: Chromium or Node.js is missing; install chromium, nodejs and npm" >&2
	exit 1
fi
if [ ! -x ../../../operator/target/kvorum-operator/bin/kvorum-up ]; then
	echo "console: the operator is not built; run ./mvnw -DskipTests package" >&2
	exit 1
fi
export CHROMIUM=$browser
if [ ! -e node_modules/playwright-core ] || [ ! -e node_modules/axe-core ]; then
	npm install --silent --no-fund --no-audit --no-package-lock
fi
run=(node --test --test-concurrency=1 "$@" launchers.test.js pages.test.js up.test.js data.test.js)
if [ "$(id -u)" = 0 ] && unshare -n true 2>/dev/null; then
	exec unshare -n sh -c 'ip link set lo up; exec "$@"' sh "${run[@]}"
fi
exec "${run[@]}"
