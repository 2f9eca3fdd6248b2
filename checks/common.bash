# Functions that the checks share. They expect the repository's root as the working directory.

# Fails if the list has an entry without a file, which would exempt the next file of that name.
check_exemptions() { # list
	local file status=0
	while read -r file; do
		[ -f "$file" ] || { status=1; echo "$1 lists $file, which does not exist; delete that line"; }
	done <"$1"
	return $status
}

# Prints the files that the list does not exempt, including those that Git does not know yet.
new_files() { # list pathspec...
	local file
	git ls-files -z --cached --others --exclude-standard "${@:2}" | grep -zvxFf "$1" | while IFS= read -r -d '' file; do
		[ ! -f "$file" ] || echo "$file"
	done
}

# Prefers conda-forge's build, which takes less CPU than compiling the program.
install_go_program() { # directory conda-package go-package
	rm -rf "$1"
	if command -v micromamba >/dev/null; then
		timeout 600 micromamba create --quiet --yes --prefix "$1" --override-channels --channel conda-forge "$2" && return
		echo "$0: micromamba could not install $2; compiling it instead" >&2
	fi
	GOBIN=$1/bin timeout 900 go install "$3"
}
