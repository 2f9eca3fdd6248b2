#!/usr/bin/env bash
# release.sh COMMIT
# Builds the images of a release from the git history, on this machine's C library, unless that is done. It prints a directory with
# kvorum-store.tar, kvorum-operator.tar, and that release's charts/ and crds/. As with `images.sh quick`, every JVM uses only the C1
# compiler, and the operator has no AOT cache. The release's plugin is kvorum-operator/bin/kubectl-kvorum.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
out=$root/e2e/target/operator-$(git -C "$root" rev-parse --verify "$1^{commit}")
mkdir -p "$root/e2e/target"
exec 9>"$out.lock"
flock 9

# The archives of 0.4.0 lack the full name under which the kubelet looks for an image.
copy_with_full_name() { # ARCHIVE COPY
	local files
	files=$(mktemp -d -p "$work")
	tar -xf "$1" -C "$files"
	tar -xOf "$1" index.json |
		jq '.manifests[].annotations |= (.["io.containerd.image.name"] //= "docker.io/" + .["org.opencontainers.image.ref.name"])' >"$files/index.json"
	tar -cf "$2" -C "$files" oci-layout index.json blobs
}

build_images() {
	"${maven[@]}" -pl store/server,operator -am -Dkvorum.aot.skip package >&2
	IMAGE_ENV=JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 "$here/base.sh" "$work/base.tar" >&2
	JAVA_TOOL_OPTIONS="-XX:TieredStopAtLevel=1 -Dkvorum.training.calls=100" "${maven[@]}" -Pimage -pl images -Dkvorum.image.operator.trained \
		-Dkvorum.image.base="tar://$work/base.tar" -Djib.useOnlyProjectCache -Djib.disableUpdateChecks package >&2
	for image in kvorum-store kvorum-operator; do
		copy_with_full_name "$work/images/target/$image.tar" "$out.partial/$image.tar"
	done
}

if [ ! -d "$out" ]; then
	work=$(mktemp -d)
	trap 'rm -rf "$work" "$out.partial"' EXIT
	git -C "$root" archive "$1" | tar -x -C "$work"
	maven=("$root/mvnw" -q -B --no-transfer-progress -f "$work/pom.xml" -Dmaven.test.skip)
	mkdir -p "$out.partial"
	build_images
	mv "$work"/{charts,crds,operator/target/kvorum-operator} "$out.partial/"
	mv "$out.partial" "$out"
fi
echo "$out"
