#!/bin/bash
# Moves from Debian's etcd service to the package and back. debian-etcd.sh runs this script on a disposable machine.
set -euo pipefail
source=/opt/kvorum-test/source files=/opt/kvorum-test/files
grep -qa container=kvorum-test /proc/1/environ || {
	echo "debian-etcd-checks.sh changes the machine; run debian-etcd.sh instead" >&2
	exit 2
}
passed=0
cd /tmp
trap '[ $? = 0 ] || { journalctl --no-pager -n 30; tail -n 20 page.log; echo "FAIL at: $BASH_COMMAND"; echo "$passed passed, 1 failed"; }' EXIT

ok() { passed=$((passed + 1)) && echo "ok   $*"; }
not() { ! "$@"; }
is() { [ "$(systemctl is-active "$1")" = "$2" ]; }
has() { [ "$(etcdctl --command-timeout=60s get leader --print-value-only)" = "$1" ]; }
put() { etcdctl --command-timeout=60s put leader "$1" >/dev/null; }
blocks() { # heading, then the numbers of the blocks below it
	for number in "${@:2}"; do
		awk -v heading="## $1" -v wanted="$number" '/^## / { inside = $0 == heading }
			inside && /```/ { fences++; next } inside && fences == 2 * wanted - 1 { sub(/^ *\$ /, ""); print }' "$source/docs/debian.md" >block.sh
		[ -s block.sh ]
		timeout 300 bash -ex block.sh >>page.log 2>&1 </dev/null
	done
}
runs() { # the unit, and the user of the process that ps finds as etcd
	timeout 120 systemctl start "$1"
	[ "$(ps -C etcd -o user=)" = "$2" ]
}

ip link set lo up
echo "127.0.0.1 localhost $(hostname)" >/etc/hosts
dpkg -i $files/etcd-*.deb >/dev/null
echo ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:2379,http://127.0.0.1:12379 >>/etc/default/etcd
echo ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379 >>/etc/default/etcd
systemctl restart etcd
put first
printf '[Unit]\nRequires=etcd.service\nAfter=etcd.service\n[Service]\nType=oneshot\nExecStart=etcdctl --endpoints=127.0.0.1:12379 get leader\n' \
	>/etc/systemd/system/application.service

# The package has the real units and scripts, and links in place of the program.
"$source/release/debian/stage.sh" package
mkdir -p package/usr/bin package/usr/lib/kvorum/bin
for link in bin/kvorum lib/kvorum/bin/etcd; do ln -s /opt/kvorum-test/distribution/bin/kvorum package/usr/$link; done
echo KVORUM_JVM_OPTIONS=-XX:TieredStopAtLevel=1 >>package/etc/default/kvorum
printf 'Package: kvorum\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: test\n' >package/DEBIAN/control
name=$(grep -o 'kvorum_.*\.deb' "$source/docs/debian.md")
dpkg-deb --root-owner-group --build package "$name" >/dev/null

systemctl stop etcd
blocks 'Move to Kvorum' 1
grep -q 'does not start, because this machine has etcd' page.log
is kvorum inactive
dpkg -i "$name" >/dev/null
not systemctl start kvorum 2>/dev/null
is kvorum inactive
systemctl start etcd
ok "beside etcd's data, neither an installation, an upgrade nor a start runs an empty member"

forward() { # the block that moves the data
	blocks 'Move to Kvorum' 2 3 4 "$1" 7 8
	runs kvorum kvorum
	systemctl start application
	systemctl restart etcd
	runs etcd kvorum
}
backward() { # the blocks that bring the data back
	blocks 'Go back to etcd' "$@" 5
	runs etcd etcd
	not systemctl start kvorum 2>/dev/null
	systemctl start application
}

forward 6
has first
put second
backward 1 2 3
has second
ok "an import from the distribution's $(etcd --version | head -n 1), and the way back with the new writes"

systemctl stop etcd
rm -r /var/lib/etcd/default
cp $files/{etcd,etcdctl,etcdutl} /usr/bin/
systemctl start etcd
put third
forward 5
has third
put fourth
backward 1 2 3
has fourth
ok "a conversion from $(etcd --version | head -n 1), and the way back with the new writes"

forward 5
backward 2 4
has fourth
ok "the way back with etcd's own files"

forward 5
dpkg --purge etcd-server >/dev/null 2>&1
runs kvorum kvorum
has fourth
systemctl --quiet is-enabled kvorum
systemctl start application
ok "the data survives the purge of etcd-server"

systemctl stop kvorum
kvorum --name "$(hostname)" --data-dir /var/lib/kvorum/default >root.log 2>&1 &
for _ in {1..600}; do
	! grep -qs 'ready to serve' root.log || break
	sleep 0.2
done
kill $!
wait $! || true
not systemctl start kvorum 2>/dev/null
systemctl stop kvorum
advice=$(journalctl -u kvorum -o cat | grep -o 'chown -R [^"]*' | tail -n 1)
$advice
runs kvorum kvorum
has fourth
ok "after a start as root, the command in the error makes the member start"
echo "$passed passed, 0 failed"
