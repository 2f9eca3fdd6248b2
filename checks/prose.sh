#!/bin/bash
# Checks the text that users read against the word list and style in checks/prose/Kvorum. Any finding fails the check.
#   checks/prose.sh             all Markdown, the CRDs, the chart, help texts, and the strings of the operator and console
#   checks/prose.sh FILE...     only these files
# Needs Python 3.15. Uses the vale on the PATH, or installs it into checks/target with micromamba or Go.
set -euo pipefail
checks=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# These are the versions that conda-forge and the Go module proxy offer. Both pass lint_test.py.
VALE=3.13.1
VALE_FROM_SOURCE=3.15.2

install_vale() { # directory
	rm -rf "$1"
	if command -v micromamba >/dev/null; then
		timeout 600 micromamba create --quiet --yes --prefix "$1" --override-channels --channel conda-forge "vale=$VALE" && return
		echo "checks/prose.sh: micromamba could not install Vale; trying to compile it"
	fi
	command -v go >/dev/null && GOBIN=$1/bin timeout 900 go install "github.com/errata-ai/vale/v3/cmd/vale@v$VALE_FROM_SOURCE"
}

if ! vale=$(command -v vale); then
	vale=$checks/target/vale-$VALE/bin/vale
	[ -x "$vale" ] || install_vale "$checks/target/vale-$VALE" >&2 || {
		echo "checks/prose.sh: Vale is missing and could not be installed. Put Vale $VALE or later (https://vale.sh) on the PATH, or install micromamba, or Go and a C compiler." >&2
		exit 2
	}
fi
exec python3 -B "$checks/prose/lint.py" "$vale" "$@"
