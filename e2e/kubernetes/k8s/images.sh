#!/usr/bin/env bash
# images.sh [quick] [native] [resolvers]
# Packs what `./mvnw -DskipTests package` has built as images/pom.xml describes, on this machine's C library. Except with native, it
# compiles no Java and writes only to images/target and $BIN/images. It keeps archives that are newer than the distributions.
#   kvorum-store.tar, kvorum-operator.tar   the archives of the README, as Maven has written them
#   next-store.tar, next-operator.tar       the next minor version (see next_version.py); the operator's is in a repository of the user's choice
#   etcdctl.tar, app.tar      a client and an application for pods
# quick    saves CPU time: every JVM uses only the C1 compiler, and the operator has no AOT cache. It writes to $BIN/images/quick.
# native   adds kvorum-native.tar. It first compiles the native executable if that is missing or outdated, which needs GraalVM.
# resolvers   adds resolvers.tar, with busybox and programs that resolve a name with glibc, musl and Go. It needs busybox-static and musl-tools.
set -euo pipefail
# shellcheck source=/dev/null
. "$(dirname "$0")/env.sh"
root=$(cd "$HERE/../../.." && pwd)
out=$BIN/images target=$root/images/target
inputs=("$root/store/server/target/kvorum/lib" "$root/operator/target/kvorum-operator/lib")
image_env='' java_options='' native='' resolvers='' options=()
for argument in "$@"; do
	case $argument in
	quick)
		out=$out/quick image_env=JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1
		java_options="-XX:TieredStopAtLevel=1 -Dkvorum.training.calls=100"
		options+=(-Dkvorum.image.operator.trained)
		;;
	native)
		native=native
		options+=("-Dkvorum.native.dist=$root/store/server/target/kvorum-native")
		;;
	resolvers) resolvers=resolvers ;;
	*) echo "images.sh: the argument $argument is unknown; usage: images.sh [quick] [native] [resolvers]" >&2 && exit 2 ;;
	esac
done
for input in "${inputs[@]}"; do
	[ -e "$input" ] || { echo "images.sh: $input is missing; build it with ./mvnw -DskipTests package" >&2 && exit 1; }
done
mkdir -p "$out" "$target"
exec 9>"$target/.lock"
flock -w 1800 9
temporary=$(mktemp -d)
trap 'rm -rf "$temporary"' EXIT

outdated() { # OUTPUT INPUT...
	[ ! -e "$1" ] || [ -n "$(find "${@:2}" -cnewer "$1" -print -quit)" ]
}

pack_distributions() {
	local start=$SECONDS as_user=()
	# Users do not build as root, so file permissions must apply to this build too.
	[ "$(id -u)" != 0 ] || as_user=(setpriv "--bounding-set=-dac_override,-dac_read_search,-fowner,-chown")
	IMAGE_ENV=$image_env "$HERE/base.sh" "$temporary/base.tar"
	JAVA_TOOL_OPTIONS=$java_options "${as_user[@]}" "$root/mvnw" -B --no-transfer-progress -Pimage -DskipTests package -pl images "${options[@]}" \
		-Dkvorum.image.{base,native.base}="tar://$temporary/base.tar" \
		-Djib.useOnlyProjectCache -Djib.disableUpdateChecks >"$out/maven.log" 2>&1 || {
		tail -n 30 "$out/maven.log" >&2
		exit 1
	}
	"$HERE/next_version.py" "$target/kvorum-operator.tar" "$out/next-operator.tar" --repository localhost/kvorum-operator
	"$HERE/next_version.py" "$target/kvorum-store.tar" "$out/next-store.tar" --stamp "$target/store"
	# They must not stay where the README loads them from, because they have the tests' base image.
	mv "$target"/kvorum-{operator,store}.tar "$out/"
	[ -z "$native" ] || mv "$target/kvorum-native.tar" "$out/"
	echo "images of the built distributions: $((SECONDS - start)) s"
}

pack_program() { # NAME FILE
	install -D "$2" "$temporary/$1/bin/$1"
	mkdir "$temporary/$1/etc"
	echo 'hosts: files dns' >"$temporary/$1/etc/nsswitch.conf"
	"$HERE/image.sh" "localhost/$1:1" "$temporary/$1" "$out/$1.tar" "/bin/$1"
}

pack_resolvers() {
	local programs=$temporary/resolvers/bin sources=$HERE/../../compatibility/apps busybox
	if ! busybox=$(command -v busybox) || ! command -v musl-gcc >/dev/null; then
		echo "images.sh: busybox or musl-gcc is missing; apt-get install busybox-static musl-tools" >&2
		exit 1
	fi
	install -D "$busybox" "$programs/busybox"
	# Since glibc 2.34, a static program has the DNS resolver built in, although the linker still warns.
	gcc -static -o "$programs/resolve-glibc" "$sources/resolve.c" 2>"$out/gcc.log" || { cat "$out/gcc.log" >&2 && exit 1; }
	musl-gcc -static -o "$programs/resolve-musl" "$sources/resolve.c"
	CGO_ENABLED=0 go build -C "$sources" -o "$programs/resolve-go" resolve.go
	mkdir "$programs/../etc"
	echo 'hosts: files dns' >"$programs/../etc/nsswitch.conf"
	"$HERE/image.sh" localhost/resolvers:1 "$temporary/resolvers" "$out/resolvers.tar" /bin/busybox
}

if [ -n "$native" ]; then
	executable=$root/store/server/target/kvorum-native/bin/kvorum
	if outdated "$executable" "${inputs[0]}"; then
		# Other suites may be running the JVM distribution, so this build puts its copy elsewhere.
		"$root/mvnw" -B --no-transfer-progress -f "$root/pom.xml" -Pnative -pl store/native -am package -DskipTests \
			-Dkvorum.aot.skip -Dkvorum.dist="$temporary/kvorum"
	fi
	inputs+=("$executable")
fi
if outdated "$out/kvorum-${native:-store}.tar" "${inputs[@]}" "$root"/images/{pom.xml,tools} "$HERE"/{images.sh,base.sh,next_version.py}; then
	pack_distributions
fi
if outdated "$out/etcdctl.tar" "$BIN/etcdctl"; then
	pack_program etcdctl "$BIN/etcdctl"
fi
if outdated "$out/app.tar" "$HERE/../app"; then
	CGO_ENABLED=0 go build -C "$HERE/../.." -trimpath -o "$temporary/program" ./kubernetes/app
	pack_program app "$temporary/program"
fi
if [ -n "$resolvers" ] && outdated "$out/resolvers.tar" "$HERE"/../../compatibility/apps/resolve.{c,go} "$HERE/images.sh"; then
	pack_resolvers
fi
