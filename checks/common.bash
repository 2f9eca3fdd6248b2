# Functions that the checks share. They expect the repository's root as the working directory.

# Prints the commit of the last release, and fails if the clone lacks it.
last_release() {
	local commit
	commit=$(sed -n 's/^[[:space:]]*LastRelease *= "\(.*\)"/\1/p' e2e/harness/project/project.go)
	git cat-file -e "$commit" || { echo "$0: this check needs the release $commit; use a Git clone, and run git fetch --unshallow" >&2; return 2; }
	echo "$commit"
}

maven_jdk() { ./mvnw --version 2>/dev/null | sed -n 's/.*runtime: //p'; }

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

# Prints the class path of checks/pom.xml.
java_tools() {
	local file=$PWD/checks/target/classpath output
	if [ ! "$file" -nt checks/pom.xml ]; then
		output=$(./mvnw -B -q --no-transfer-progress -f "$PWD/checks/pom.xml" dependency:build-classpath "-Dmdep.outputFile=$file.$$" 2>&1) || { echo "$output" >&2; return 1; }
		mv "$file.$$" "$file"
	fi
	cat "$file"
}
