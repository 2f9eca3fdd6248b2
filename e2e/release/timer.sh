#!/bin/bash
# timer.sh PROGRAM   tests the Debian package's backup timer under a real systemd; PROGRAM is bin/kvorum of a distribution
# systemd runs as PID 1 in namespaces of its own, on an overlay of this machine's root that is discarded afterwards.
# It needs root, systemd, dpkg and promtool. timer-checks.sh has the checks.
# timer.sh PROGRAM CHECKS FILES   runs another script of this directory instead, with FILES in /opt/kvorum-test/files
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)

if [ "$1" = --boot ]; then # in the new namespaces
	work=$2 new=$2/root
	mount -t tmpfs tmpfs "$work"
	mkdir "$work"/{upper,overlay,root}
	mount -t overlay overlay -o "lowerdir=/,upperdir=$work/upper,workdir=$work/overlay" "$new"
	mkdir -p "$new"/opt/kvorum-test/{source,distribution,files}
	[ -z "$4" ] || mount --bind -o ro "$4" "$new/opt/kvorum-test/files"
	mount --bind -o ro "$root" "$new/opt/kvorum-test/source"
	mount --bind -o ro "$3" "$new/opt/kvorum-test/distribution"
	mkdir -p "$new/usr/lib/jvm/kvorum-test"
	[ ! -r "$3/lib/kvorum.jdk" ] || mount --bind -o ro "$(<"$3/lib/kvorum.jdk")" "$new/usr/lib/jvm/kvorum-test"
	# With read-only kernel settings, no devices and none of the machine's units, systemd can change nothing outside.
	mount -t proc proc "$new/proc"
	mount --bind -o ro "$new/proc/sys" "$new/proc/sys"
	mount -t sysfs -o ro sysfs "$new/sys"
	mount -t cgroup2 cgroup2 "$new/sys/fs/cgroup"
	for directory in dev run tmp; do mount -t tmpfs -o mode=755 tmpfs "$new/$directory"; done
	chmod 1777 "$new/tmp"
	for device in null zero full random urandom tty; do cp -a "/dev/$device" "$new/dev/"; done
	mkdir "$new"/dev/{pts,shm}
	mount -t devpts -o newinstance,ptmxmode=0666 devpts "$new/dev/pts"
	ln -s pts/ptmx "$new/dev/ptmx"
	ln -s /proc/self/fd "$new/dev/fd"
	rm -rf "$new"/etc/systemd/system/* "$new"/usr/lib/systemd/system/*.wants "$new"/usr/lib/systemd/system-generators \
		"$new"/usr/sbin/policy-rc.d "$new"/etc/{fstab,machine-id} "$new"/var/lib/etcd* "$new"/usr/lib/systemd/system/etcd.service
	od -An -N16 -tx1 /dev/urandom | tr -d ' ' >"$new/etc/machine-id"
	printf '[Unit]\nWants=basic.target systemd-journald.service\n' >"$new/etc/systemd/system/test.target"
	cd "$new"
	mkdir old
	pivot_root . old
	umount -l old
	exec env -i container=kvorum-test setpriv --bounding-set=-sys_time,-sys_module,-sys_boot,-sys_rawio,-syslog,-audit_control \
		/usr/lib/systemd/systemd --unit=test.target
fi

distribution=$(dirname "$(dirname "$(realpath "$1")")")
work=$(mktemp -d)
cgroup=$(findmnt -n -f -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)/kvorum-timer-$$
mkdir "$cgroup"
(
	echo "$BASHPID" >"$cgroup/cgroup.procs"
	exec unshare --pid --mount --net --uts --ipc --cgroup --fork --kill-child "$0" --boot "$work" "$distribution" "${3:-}"
) </dev/null &
machine=$!
stop() {
	kill -KILL "$machine" 2>/dev/null || true
	wait "$machine" 2>/dev/null || true
	for _ in {1..100}; do
		! find "$cgroup" -depth -type d -delete 2>/dev/null || break
		sleep 0.1
	done
	rmdir "$work"
}
trap stop EXIT

inside() { nsenter --target "$init" --all env -i PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 "$@"; }
for _ in {1..600}; do
	init=$(cat "/proc/$machine/task/$machine/children")
	init=${init%% *}
	# Before the process is systemd, its root is still that of this machine.
	if [ -n "$init" ] && [ "$(<"/proc/$init/comm")" = systemd ] && inside systemctl --quiet is-active test.target 2>/dev/null; then
		inside timeout 900 "/opt/kvorum-test/source/e2e/release/${2:-timer-checks.sh}"
		exit
	fi
	sleep 0.1
done
echo "timer.sh: systemd did not start within a minute" >&2
exit 1
