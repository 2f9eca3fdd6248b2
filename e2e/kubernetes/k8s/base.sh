#!/usr/bin/env bash
# base.sh OUT.tar   a base image without any registry: the C, C++ and zlib libraries of this machine and nothing else (no shell). For the tests' images:
#   mvnw -Pimage package -Dkvorum.image.base=tar://OUT.tar
set -euo pipefail
. "$(dirname "$0")/env.sh"
out=$1
t=$(mktemp -d)
trap 'rm -rf "$t"' EXIT
r=$t/root lib=lib/$(gcc -print-multiarch)
mkdir -p "$r"/{etc,tmp,proc,sys,dev,lib64} "$r/$lib"
chmod 1777 "$r/tmp"
echo 'root:x:0:0::/:/none
kvorum:x:1001:1001::/:/none' >"$r/etc/passwd"
echo 'hosts: files dns' >"$r/etc/nsswitch.conf"
cp -L /lib64/ld-linux-x86-64.so.2 "$r/lib64/"
for l in c dl gcc_s m pthread resolv rt stdc++ z nss_dns nss_files; do
	cp -L /"$lib"/lib$l.so.? "$r/$lib/"
done
# The images set LANG=C.UTF-8, and their usual base has that locale.
mkdir -p "$r/usr/lib/locale"
cp -rL /usr/lib/locale/C.[uU][tT][fF]*8 "$r/usr/lib/locale/"
"$HERE/image.sh" localhost/base:1 "$r" "$out" /none
