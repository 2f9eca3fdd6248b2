#!/bin/sh
# stage.sh ROOT   puts the units, the configuration and the maintainer scripts into the tree of a Debian package
set -eu
here=$(dirname "$0") root=$1
umask 022
install -D -m 0644 -t "$root/usr/lib/systemd/system" "$here/kvorum.service" "$here/kvorum-backup.service" "$here/kvorum-backup.timer"
install -D -m 0644 "$here/kvorum.yaml" "$root/etc/kvorum/kvorum.yaml"
install -D -m 0644 "$here/kvorum.default" "$root/etc/default/kvorum"
install -D -m 0600 "$here/kvorum-backup.default" "$root/etc/default/kvorum-backup"
install -D -m 0755 -t "$root/DEBIAN" "$here/postinst" "$here/prerm" "$here/postrm"
printf '%s\n' /etc/kvorum/kvorum.yaml /etc/default/kvorum /etc/default/kvorum-backup >"$root/DEBIAN/conffiles"
# Without this, the first boot of a machine image would enable the timer.
mkdir -p "$root/usr/lib/systemd/system-preset"
echo 'disable kvorum-backup.timer' >"$root/usr/lib/systemd/system-preset/80-kvorum.preset"
