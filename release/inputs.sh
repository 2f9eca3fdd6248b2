#!/usr/bin/env bash
# inputs.sh DIR OTHER   what a release for two architectures needs besides the source, as packages of Debian: DIR/base-{amd64,arm64}.tar, base images with a C library
# and no shell, and DIR/jmods, the Java modules for the architecture OTHER. Existing files are kept, so that the next release has the same inputs.
# Needs apt-get and dpkg-deb; changes nothing of this machine's own packages.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
dir=$1 other=$2 suite=trixie
libraries=(base-files libc6 libgcc-s1 libstdc++6 zlib1g)
[ ! -e "$dir/packages.txt" ] || exit 0
for tool in apt-get dpkg-deb; do
	command -v $tool >/dev/null || {
		echo "inputs.sh: $tool is missing. On other systems than Debian and Ubuntu give --base and --jmods; release/build --help" >&2
		exit 1
	}
done
mkdir -p "$dir"
t=$(mktemp -d "$dir/apt.XXXXXX")
trap 'rm -rf "$t"' EXIT
mkdir -p "$t"/{lists/partial,archives/partial,packages}
: >"$t/status"
key=/usr/share/keyrings/debian-archive-keyring.gpg
[ -e $key ] || {
	echo "inputs.sh: $key is missing: apt-get install debian-archive-keyring" >&2
	exit 1
}
mirror() { # label: where this machine gets that archive
	# shellcheck disable=SC2016 # a field of apt's
	apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Label: $1" | sed -n 1p
}
main=${DEBIAN_MIRROR:-$(mirror Debian)} security=${DEBIAN_SECURITY_MIRROR:-$(mirror Debian-Security)}
if [ -z "$main" ] || [ -z "$security" ]; then
	echo "inputs.sh: apt knows no mirror of Debian. Run apt-get update, or set DEBIAN_MIRROR and DEBIAN_SECURITY_MIRROR to their URLs" >&2
	exit 1
fi
printf "deb [signed-by=$key] %s main\n" "$main $suite" "$security $suite-security" >"$t/sources.list"
cat >"$t/apt.conf" <<-END
	APT::Architecture "amd64";
	APT::Architectures { "amd64"; "arm64"; };
	APT::Sandbox::User "$(id -un)";
	Acquire::Languages "none";
	Dir::State "$t";
	Dir::State::lists "$t/lists";
	Dir::State::status "$t/status";
	Dir::Cache "$t";
	Dir::Cache::archives "$t/archives";
	Dir::Etc::sourcelist "$t/sources.list";
	Dir::Etc::sourceparts "-";
END
export APT_CONFIG=$t/apt.conf
apt-get -qq update
(cd "$t/packages" && apt-get -qq download "openjdk-25-jdk-headless:$other" "${libraries[@]/%/:amd64}" "${libraries[@]/%/:arm64}")

for arch in amd64 arm64; do
	root=$t/$arch
	mkdir "$root"
	for package in "${libraries[@]}"; do # base-files first: it has the links from /lib to /usr/lib
		file=$(echo "$t/packages/${package}_"*"_$arch.deb")
		dpkg-deb -x "$file" "$root"
		mkdir -p "$root/var/lib/dpkg/status.d" # where scanners of images look for packages
		dpkg-deb -f "$file" >"$root/var/lib/dpkg/status.d/$package"
	done
	rm -rf "$root"/usr/share/{man,info,locale,lintian,gcc,gdb}
	printf 'root:x:0:0::/:/none\nkvorum:x:1001:1001::/:/none\n' >"$root/etc/passwd"
	echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
	"$here/oci.py" base "$root" "$arch" "$dir/base-$arch.tar"
done
dpkg-deb -x "$t/packages"/openjdk-*.deb "$t/jdk"
rm -rf "$dir/jmods"
mv "$t"/jdk/usr/lib/jvm/*/jmods "$dir/jmods"
(cd "$t/packages" && sha256sum -- *.deb) >"$t/packages.txt"
mv "$t/packages.txt" "$dir/packages.txt"
