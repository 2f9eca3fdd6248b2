#!/bin/bash
# Checks the shell and Python scripts that are not in older-scripts.txt (shellcheck, ruff, mypy), all Go files (gofmt), and the workflows (actionlint).
# It also checks the copies of the version, and the lists of exempt files. Any finding fails it.
#   checks/scripts.sh       needs Go, shellcheck, and Python 3.15 with venv; installs ruff, mypy and actionlint into checks/target
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. checks/common.bash
command -v shellcheck >/dev/null || { echo "checks/scripts.sh: shellcheck is missing: apt-get install shellcheck" >&2; exit 2; }
ACTIONLINT=1.7.12
SHELL_SCRIPT='^(#!.*[/ ](a|ba|da|k)?sh([[:space:]]|$)|# shellcheck shell=)'
failed=0

release/version --check || failed=1
checks/exemptions.sh || failed=1

mapfile -t files < <(new_files checks/older-scripts.txt)
shells=() pythons=()
for file in "${files[@]}"; do
	case $file in
	*.py) pythons+=("$file") ;;
	*.sh | *.bash) shells+=("$file") ;;
	*)
		LC_ALL=C read -r -n 80 first <"$file" || true
		if [[ $first =~ $SHELL_SCRIPT ]]; then
			shells+=("$file")
		elif [[ $first == '#!'*python* ]]; then
			pythons+=("$file")
		fi
		;;
	esac
done
[ ${#shells[@]} = 0 ] || shellcheck --severity=warning --external-sources "${shells[@]}" || failed=1

unformatted=$(new_files /dev/null '*.go' | xargs -r -d '\n' gofmt -l)
[ -z "$unformatted" ] || {
	failed=1
	printf 'not formatted, mend it with gofmt -w:\n%s\n' "$unformatted"
}

actionlint=$PWD/checks/target/actionlint-$ACTIONLINT
if [ -x "$actionlint/bin/actionlint" ] || install_go_program "$actionlint" "actionlint=$ACTIONLINT" "github.com/rhysd/actionlint/cmd/actionlint@v$ACTIONLINT"; then
	"$actionlint/bin/actionlint" || failed=1
else
	failed=1
	echo "checks/scripts.sh: actionlint $ACTIONLINT could not be installed, so the workflows are not checked; see the error above" >&2
fi

if [ ${#pythons[@]} -gt 0 ]; then
	venv=checks/target/python
	[[ -x $venv/bin/mypy && -x $venv/bin/ruff ]] || { python3 -m venv $venv && $venv/bin/pip -q install mypy==2.5.0 ruff==0.17.8 types-PyYAML; }
	$venv/bin/ruff check --quiet --no-cache --config checks/ruff.toml "${pythons[@]}" || failed=1
	# Check one directory at a time, because scripts in different directories may have the same name.
	while read -r folder; do
		siblings=()
		for file in "${pythons[@]}"; do
			[ "$(dirname "$file")" != "$folder" ] || siblings+=("$file")
		done
		MYPYPATH=$folder $venv/bin/mypy --strict --scripts-are-modules --ignore-missing-imports --no-error-summary --cache-dir checks/target/mypy "${siblings[@]}" || failed=1
	done < <(dirname "${pythons[@]}" | sort -u)
fi
[ $failed = 1 ] || echo "${#shells[@]} shell scripts, ${#pythons[@]} Python scripts, all Go files and the workflows: nothing found"
exit $failed
