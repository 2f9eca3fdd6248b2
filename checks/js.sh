#!/bin/bash
# Checks the JavaScript files that are not in older-js.txt with Oxlint, and those of the console with TypeScript too. Any finding fails the check.
#   checks/js.sh       needs npm and Node.js 26; installs both tools into checks/target
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. checks/common.bash
CONSOLE=operator/console/src/main/resources/META-INF/console
older=checks/older-js.txt
tools=$PWD/checks/target/js
failed=0

install_tools() {
	command -v npm >/dev/null || { echo "checks/js.sh: npm is missing; install nodejs and npm" >&2; exit 2; }
	# These packages pin all their other dependencies, so no lock file is needed.
	local library packages=(oxlint@1.101.0 typescript@7.1.2 @types/trusted-types@2.0.7)
	for library in lit-html uplot; do # The types are those of the versions that the console ships.
		packages+=("$library@$(sed -n "/<artifactId>$library</{n; s/.*<version>\(.*\)<.*/\1/p;}" operator/console/pom.xml)")
	done
	[ "$(cat "$tools/installed" 2>/dev/null)" != "${packages[*]}" ] || return 0
	rm -rf "$tools"
	timeout 600 npm install --loglevel=error --no-fund --no-audit --no-package-lock --ignore-scripts --prefix "$tools" "${packages[@]}" >&2 || {
		echo "checks/js.sh: npm could not install ${packages[*]}; see the error above" >&2
		exit 2
	}
	echo "${packages[*]}" >"$tools/installed"
}

# TypeScript checks imported files too. So it gets a copy of the console, in which exempt files only provide their inferred types.
copy_console() { # directory
	local file
	cp -r --parents $CONSOLE "$1"
	while read -r file; do
		[ ! -f "$1/$file" ] || sed -i '1i // @ts-nocheck' "$1/$file"
	done <$older
	ln -s "$tools/node_modules" "$1"
	ln -s "$tools/node_modules/lit-html" "$1/$CONSOLE"
	install -D "$tools/node_modules/uplot/dist/uPlot.d.ts" "$1/$CONSOLE/uplot/uPlot.esm.d.ts"
}

mapfile -t files < <(new_files $older '*.js' '*.mjs' '*.cjs')
mapfile -t typed < <(printf '%s\n' "${files[@]}" | grep "^$CONSOLE/")
if [ ${#files[@]} -gt 0 ]; then
	install_tools
	"$tools/node_modules/.bin/oxlint" --config checks/oxlint.json --deny-warnings --format unix "${files[@]}" || failed=1
fi
if [ ${#typed[@]} -gt 0 ]; then
	copy=$(mktemp -d)
	trap 'rm -rf "$copy"' EXIT
	copy_console "$copy"
	(cd "$copy" && node_modules/.bin/tsc --ignoreConfig --noEmit --allowJs --checkJs --strict --skipLibCheck --target es2023 --module preserve "${typed[@]}") || failed=1
fi
[ $failed = 1 ] || echo "${#files[@]} new JavaScript files, ${#typed[@]} of them type-checked: nothing found"
exit $failed
