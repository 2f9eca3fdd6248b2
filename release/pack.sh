#!/usr/bin/env bash
# pack.sh TREE VERSION OUT   the files of a release in the folder OUT, from what TREE has built and staged; release/build calls it
# Every file has the same bytes each time. What is not built (images, another architecture, native executables, the SBOM) is left out.
# Environment: HELM, KVORUM_URL, KVORUM_REGISTRY, DEBFULLNAME and DEBEMAIL as release/build has them; PACK_LEVEL: 1 packs fast, 9 small (default: 6)
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
tree=$1 version=$2 out=$3
staged=$tree/images/target level=${PACK_LEVEL:-6}
url=${KVORUM_URL:-https://kvorum.invalid/releases} maintainer="${DEBFULLNAME:-Kvorum} <${DEBEMAIL:-kvorum@kvorum.invalid}>"
SOURCE_DATE_EPOCH=$(stat -c %Y "$staged/store/opt/kvorum/lib/kvorum.jar") # all that is staged has this time, on which the start-up cache depends
export SOURCE_DATE_EPOCH
[ "$(uname -m)" = aarch64 ] && own=arm64 other=amd64 || own=amd64 other=arm64
runtimes=("$own=$staged/runtime/opt/java")
[ ! -e "$staged/other/runtime" ] || runtimes+=("$other=$staged/other/runtime/opt/java")
natives=() native_images=()
for arch in amd64 arm64; do
	[ ! -e "$staged/native/$arch" ] || natives+=("$arch=$staged/native/$arch")
	[ ! -e "$staged/native/$arch.tar" ] || native_images+=("$arch=$staged/native/$arch.tar")
done
t=$(mktemp -d "$staged/pack.XXXXXX") # on the same file system, for links in place of copies
trap 'rm -rf "$t"' EXIT
umask 022
mkdir -p "$out"

archive() { # file folder: with the folder's own name in it
	tar --sort=name --format=gnu --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --hard-dereference --mode=u+rwX,go+rX,go-w \
		-C "$(dirname "$2")" -c "$(basename "$2")" | gzip -n "-$level" >"$1"
}
fill() { # template NAME=VALUE...: @NAME@ in it are replaced
	local text name
	text=$(cat "$1")
	shift
	for name; do text=${text//"@${name%%=*}@"/${name#*=}}; done
	printf '%s\n' "$text"
}
sum() { sha256sum "$1" | cut -d' ' -f1; }

if [ -e "$tree/target/bom.json" ]; then
	"$here/sbom.py" "$tree/target/bom.json" "$here/inputs/packages.txt" "$tree/operator/console/pom.xml" "$version" "${runtimes[@]}" "${natives[@]}" >"$out/kvorum-$version.cdx.json"
	"$here/licences.py" "$out/kvorum-$version.cdx.json" "$t/licences" "$staged/store" "$staged/operator" "$tree/store/native/target/native-sources"
	cp "$tree/LICENSE" "$tree/NOTICE" "$t/licences/"
	mv "$t/licences" "$t/kvorum-$version-licences"
	archive "$out/kvorum-$version-licences.tar.gz" "$t/kvorum-$version-licences"
fi
licences() { # folder
	mkdir -p "$1"
	cp "$tree/LICENSE" "$tree/NOTICE" "$1/"
	[ ! -d "$t/kvorum-$version-licences" ] || cp -al "$t/kvorum-$version-licences/"{THIRD-PARTY.md,texts} "$1/"
}

store() { # architecture runtime folder: the program as it is used
	mkdir -p "$3"
	cp -al "$staged/store/opt/kvorum/." "$3/"
	ln -s kvorum "$3/bin/etcd"
	[ "$1" = "$own" ] || rm -f "$3/lib/kvorum.aot"
	[ "$1" = "$own" ] || cp -alf "$staged/other/store/opt/kvorum/." "$3/"
	cp -al "$2" "$3/lib/runtime"
	# kvorum up and kvorum console, which the store's launcher runs with that runtime.
	mkdir -p "$3/lib/operator/bin"
	cp -al "$staged/operator/opt/kvorum/lib" "$3/lib/operator/lib"
	rm -f "$3"/lib/operator/lib/{kvorum-operator.aot,jvm.options}
	cp "$tree/operator/target/kvorum-operator/bin/kvorum-operator" "$3/lib/operator/bin/kvorum-up"
	ln -s kvorum-up "$3/lib/operator/bin/kvorum-console"
}

debian() { # architecture runtime
	local root=$t/deb-$1 libc more=
	store "$1" "$2" "$root/usr/lib/kvorum"
	licences "$root/usr/share/doc/kvorum"
	mv "$root/usr/share/doc/kvorum/LICENSE" "$root/usr/share/doc/kvorum/copyright"
	gzip -9n <"$tree/CHANGELOG.md" >"$root/usr/share/doc/kvorum/changelog.gz"
	mkdir -p "$root/DEBIAN" "$root/usr/bin"
	ln -s ../lib/kvorum/bin/kvorum "$root/usr/bin/kvorum"
	chmod -R u+rwX,go+rX,go-w "$root"
	"$here/debian/stage.sh" "$root"
	libc=$(cat "$2"/lib/server/libjvm.so "$2"/lib/*.so | grep -ao 'GLIBC_2\.[0-9]*' | sort -uV | tail -n 1)
	if grep -qa 'libstdc++\.so\.6' "$2/lib/server/libjvm.so"; then more=", libstdc++6"; fi
	if grep -qa 'libz\.so\.1' "$2/lib/libzip.so"; then more+=", zlib1g"; fi
	(cd "$root" && find usr etc -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum) >"$root/DEBIAN/md5sums"
	fill "$here/debian/control" VERSION="${version/-/\~}" ARCHITECTURE="$1" MAINTAINER="$maintainer" LIBC="${libc#GLIBC_}" MORE="$more" \
		SIZE="$(find "$root/usr" "$root/etc" -type f -printf '%s\n' | awk '{size += int(($1 + 1023) / 1024)} END {print size}')" >"$root/DEBIAN/control"
	dpkg-deb --root-owner-group -Zgzip "-z$level" --build "$root" "$out/kvorum_${version/-/\~}_$1.deb" >/dev/null
}

plugin() { # architecture runtime
	local to=$t/$1/kubectl-kvorum-$version
	mkdir -p "$to/bin"
	cp "$tree/operator/target/kvorum-operator/bin/kvorum-operator" "$to/bin/kubectl-kvorum"
	cp -al "$staged/operator/opt/kvorum/lib" "$to/lib"
	cp -alL "$staged/store/opt/kvorum" "$to/lib/store" # for get, put and undo
	rm -f "$to"/lib/{kvorum-operator.aot,jvm.options,store/lib/kvorum.aot,store/lib/native/*Corretto*}
	cp -alL "$2" "$to/lib/runtime" # krew refuses an archive with symbolic links
	licences "$to"
	archive "$out/kubectl-kvorum-$version-linux-$1.tar.gz" "$to"
	cat >>"$t/krew" <<-END
		  - selector: {matchLabels: {os: linux, arch: $1}}
		    uri: $url/$version/kubectl-kvorum-$version-linux-$1.tar.gz
		    sha256: $(sum "$out/kubectl-kvorum-$version-linux-$1.tar.gz")
		    files: [{from: "kubectl-kvorum-$version/*", to: .}]
		    bin: bin/kubectl-kvorum
	END
}

fill "$here/krew.yaml" VERSION="$version" URL="$url" >"$t/krew"
for runtime in "${runtimes[@]}"; do
	arch=${runtime%%=*} home=${runtime#*=}
	store "$arch" "$home" "$t/$arch/kvorum-$version"
	licences "$t/$arch/kvorum-$version"
	archive "$out/kvorum-$version-linux-$arch.tar.gz" "$t/$arch/kvorum-$version"
	plugin "$arch" "$home"
	if command -v dpkg-deb >/dev/null; then
		debian "$arch" "$home"
	else
		echo "pack.sh: dpkg-deb is missing, so there is no Debian package" >&2
	fi
done
cp "$t/krew" "$out/kvorum.yaml"

for native in "${natives[@]}"; do
	arch=${native%%=*}
	to=$t/$arch/kvorum-native-$version
	mkdir -p "$to"
	cp -al "${native#*=}/." "$to/"
	ln -s kvorum "$to/bin/etcd"
	licences "$to"
	archive "$out/kvorum-native-$version-linux-$arch.tar.gz" "$to"
done

# The chart, by itself and as registries keep it, and the bundle that is made of it.
cp -r "$tree/charts/kvorum" "$t/kvorum"
sed -i "s/^version: .*/version: $version/; s/^appVersion: .*/appVersion: $version/" "$t/kvorum/Chart.yaml"
[ ! -e "$staged/both/kvorum-store.tar" ] || sed -i 's/^architecture: .*/architecture: ""/' "$t/kvorum/values.yaml"
archive "$out/kvorum-chart-$version.tgz" "$t/kvorum"
"$here/oci.py" chart "$out/kvorum-chart-$version.tgz" "$out/kvorum-chart-$version.oci.tar"
if command -v "${HELM:-helm}" >/dev/null; then
	"$here/olm.py" "$out/kvorum-chart-$version.tgz" "$version" "$t/kvorum-olm-bundle-$version"
	archive "$out/kvorum-olm-bundle-$version.tar.gz" "$t/kvorum-olm-bundle-$version"
	"$here/oci.py" bundle "$t/kvorum-olm-bundle-$version" "kvorum/kvorum-operator-bundle:v$version" "$out/kvorum-olm-bundle-$version.oci.tar"
fi

# The chart without the operator.
cp -r "$tree/charts/kvorum-store" "$t/kvorum-store"
sed -i "s/^version: .*/version: $version/; s/^appVersion: .*/appVersion: $version/" "$t/kvorum-store/Chart.yaml"
archive "$out/kvorum-store-chart-$version.tgz" "$t/kvorum-store"
"$here/oci.py" chart "$out/kvorum-store-chart-$version.tgz" "$out/kvorum-store-chart-$version.oci.tar"

# Images for both architectures, each under one name.
if [ -e "$staged/both/kvorum-store.tar" ]; then
	# The native build takes the store's usual name and tag. So the chart names the same image for every release, and no running cluster's image changes.
	"$here/oci.py" replaced "$staged/both/kvorum-store.tar" "$out/kvorum-image-$version.oci.tar" "${native_images[@]}"
	"$here/oci.py" renamed "$staged/both/kvorum-store.tar" "$out/kvorum-jvm-image-$version.oci.tar" -jvm
	"$here/oci.py" sorted "$staged/both/kvorum-operator.tar" "$out/kvorum-operator-image-$version.oci.tar"
fi
