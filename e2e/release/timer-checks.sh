#!/bin/bash
# Installs, uses, upgrades and purges the package. timer.sh runs this script on its disposable machine.
set -euo pipefail
source=/opt/kvorum-test/source
grep -qa container=kvorum-test /proc/1/environ || {
	echo "timer-checks.sh changes the machine; run timer.sh instead" >&2
	exit 2
}
page=$source/docs/scheduled-backups.md settings=/etc/default/kvorum-backup
metrics=/var/lib/kvorum-backup/kvorum-backup.prom
export KVORUM_JVM_OPTIONS=-XX:TieredStopAtLevel=1
passed=0
cd /tmp
trap '[ $? = 0 ] || { journalctl --no-pager -n 40; tail -n 20 ./*.log; echo "FAIL at: $BASH_COMMAND"; echo "$passed passed, 1 failed"; }' EXIT

ok() { passed=$((passed + 1)) && echo "ok   $*"; }
not() { ! "$@"; }
await() {
	for _ in {1..600}; do
		! "$@" || return 0
		sleep 0.2
	done
	return 1
}
metric() { sed -n "s/^kvorum_backup_$1 //p" $metrics; }
is() { [ "$(systemctl is-active "$1")" = "$2" ]; }
run() { systemctl start kvorum-backup.service; }
override() { # unit, then its lines
	mkdir -p "/etc/systemd/system/$1.d"
	printf '%s\n' "${@:2}" >"/etc/systemd/system/$1.d/test.conf"
	systemctl daemon-reload
}

# The package has the real units and scripts, and a link in place of the program.
"$source/release/debian/stage.sh" package
mkdir -p package/usr/bin
ln -s /opt/kvorum-test/distribution/bin/kvorum package/usr/bin/kvorum
printf 'Package: kvorum\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: test\n' >package/DEBIAN/control
dpkg-deb --root-owner-group --build package kvorum.deb >/dev/null
dpkg -i kvorum.deb >/dev/null
[ -z "$(systemd-analyze verify /usr/lib/systemd/system/kvorum-backup.{service,timer} 2>&1)" ]
systemctl preset kvorum-backup.timer
not systemctl --quiet is-enabled kvorum-backup.timer
is kvorum-backup.timer inactive
[ "$(stat -c %a $settings)" = 600 ]
ok "the timer is off after the installation"

echo "KVORUM_JVM_OPTIONS=$KVORUM_JVM_OPTIONS" >>$settings
# Midnight must not turn a delta into a full backup.
sed -i 's/^KVORUM_BACKUP_OPTIONS="/&--full-every=99999d /' $settings
timeout 120 systemctl start kvorum.service
kvorum put greeting bonjour >/dev/null
mkdir -p /var/lib/prometheus/node-exporter
sed -n 's/^\$ //p' "$page" | bash -e >page.log 2>&1
grep -q ' full ' page.log
runuser -u nobody -- cat /var/lib/prometheus/node-exporter/kvorum-backup.prom | promtool check metrics
[ "$(metric last_run_success)" = 1 ]
ok "the manual's commands take a backup, and another user can read its metrics"

override kvorum-backup.timer '[Timer]' OnCalendar= OnActiveSec=1ms RandomizedDelaySec=0 AccuracySec=1ms
systemctl restart kvorum-backup.timer
has_delta() { grep -qs '"type":"delta"' /var/backups/kvorum/backups/*; }
await has_delta
await is kvorum-backup.service inactive
override kvorum-backup.timer '[Timer]' OnCalendar= OnActiveSec=1d
ok "the timer starts a run, which takes a delta"

find /var/backups/kvorum -type f -exec touch -d '10 days ago' {} +
find /var/backups/kvorum/backups -type f -exec touch {} +
find /var/backups/kvorum -type f -mtime +7 -delete
# Without a change, the new backup would restore the very same files.
kvorum put other key >/dev/null
not run 2>/dev/null
[ "$(systemctl show --value -p ExecMainStatus kvorum-backup.service)" = 4 ]
[ "$(metric broken_backups)" -ge 2 ] && [ "$(metric last_run_success)" = 1 ] || false
cp $metrics broken.prom
sed -n '/^## Test a restore/,/^## Alert/p' "$page" | sed -n '/^```sh/,/^```$/p' | grep -v '^```' | destination=/var/backups/kvorum bash -e >restore.log 2>&1
ok "a run repairs a deletion by age, the unit reports the broken backups, and the manual's restore works"

echo KVORUM_BACKUP_WARN_ONLY=true >>$settings
run
ok "a setting lets the unit succeed beside broken backups"

kvorum put by root >/dev/null
kvorum backup --endpoints http://127.0.0.1:2379 --destination /var/backups/kvorum >root.log 2>&1
run
chown root /var/backups/kvorum/backups/*-full.json
not run 2>/dev/null
advice() { journalctl -u kvorum-backup -o cat | sed -n 's/.*run as root: //p' | grep -m 1 chown; }
await advice >advice.sh
sh advice.sh
run
ok "a backup by root does not stop the timer, and the advice for root's files works"

cp $settings settings
sed -i s/--keep-last/--keep-lats/ $settings
not run 2>/dev/null
[ "$(metric last_run_success)" = 0 ]
cp settings $settings
run
ok "a mistyped option shows in the metrics"

success=$(metric last_success_timestamp_seconds)
systemctl kill --signal=STOP kvorum.service
systemctl start --no-block kvorum-backup.service
is_running() { [ "$(metric last_run_success)" = 0 ]; }
await is_running
systemctl kill --signal=KILL kvorum-backup.service
await is kvorum-backup.service failed
systemctl kill --signal=CONT kvorum.service
[ "$(metric last_success_timestamp_seconds)" = "$success" ] && [ "$(metric last_run_success)" = 0 ] || false
cp $metrics failed.prom
ok "a run that hangs and is killed keeps the time of the last success"

series() { sed -n "s/^\(kvorum[a-z_]*\) \(.*\)/      - {series: \1, values: \2x${samples:-2000}}/p" "$1" | sed -E '/timestamp/s/values: [0-9]{2,}/values: 1/'; }
firing() { # metrics file, minutes, names of the alerts
	printf '  - interval: 1m\n    input_series:\n%s\n    promql_expr_test:\n' "$(series "$1")"
	printf '      - expr: count by (alertname) (ALERTS{alertstate="firing"})\n        eval_time: %sm\n        exp_samples:\n' "$2"
	for name in "${@:3}"; do printf "          - {labels: '{alertname=\"KvorumBackup%s\"}', value: 1}\n" "$name"; done
}
sed -n '/^```yaml/,/^```$/p' "$page" | grep -v '^```' >rules.yaml
sed '/^kvorum_backup_broken/s/ .*/ 0/' broken.prom >healthy.prom
{
	printf 'rule_files: [rules.yaml]\ntests:\n'
	firing healthy.prom 30
	firing broken.prom 30 Broken
	firing failed.prom 90 Broken Failing TooOld
	firing /dev/null 30 TooOld
	firing healthy.prom 1600 TooOld Unverified
	firing <(sed '/^kvorum_backup_last_found_empty/s/ .*/ 99/' healthy.prom) 30 Lost
	samples=5 firing healthy.prom 40 MetricsMissing TooOld
} >alerts.yaml
promtool test rules alerts.yaml >/dev/null
ok "the manual's alerts fire on these metrics"

echo KVORUM_BACKUP_DESTINATION=/var/lib/kvorum/backups >>$settings
not run 2>/dev/null
[ ! -e /var/lib/kvorum/backups ]
elsewhere="/var/tmp/my backups"
install -d -m 0700 -o kvorum -g kvorum "$elsewhere"
(
	umask 077
	cd /etc/kvorum
	openssl rand -hex 32 >backup.key
	echo secret >root-password
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=member -addext subjectAltName=IP:127.0.0.1 \
		-keyout member.key -out member.crt 2>/dev/null
	chown kvorum backup.key root-password member.key member.crt
)
auth() { curl -sf "http://127.0.0.1:2379/v3/auth/$1" -d "$2" >/dev/null; }
auth user/add '{"name":"root","password":"secret"}'
auth user/grant '{"user":"root","role":"root"}'
auth enable '{}'
sed -i '/client-urls/s/http:/https:/' /etc/kvorum/kvorum.yaml
echo 'client-transport-security: {cert-file: /etc/kvorum/member.crt, key-file: /etc/kvorum/member.key}' >>/etc/kvorum/kvorum.yaml
timeout 120 systemctl restart kvorum.service
cat >>$settings <<END
KVORUM_BACKUP_DESTINATION="$elsewhere"
KVORUM_BACKUP_OPTIONS="--keep-last=1 --compress --encryption-key-file=/etc/kvorum/backup.key --user=root --password-file=/etc/kvorum/root-password"
ETCDCTL_ENDPOINTS=https://127.0.0.1:9,https://127.0.0.1:2379
ETCDCTL_CACERT=/etc/kvorum/member.crt
END
run
grep -q '"encrypted":true' "$elsewhere/repository.json"
ok "the sandbox allows another destination, with TLS, a password, encryption, compression and a member that is down"

dpkg -i kvorum.deb >/dev/null
is kvorum-backup.timer active
systemctl disable --quiet --now kvorum-backup.timer
dpkg -i kvorum.deb >/dev/null
is kvorum-backup.timer inactive
ok "an upgrade leaves the timer on, or off"

systemctl enable --quiet --now kvorum-backup.timer
cp -a "$elsewhere" /var/lib/kvorum/by-hand
cp -a "$elsewhere" /var/lib/kvorum-backup/repository
repositories=(/var/backups/kvorum "$elsewhere" /var/lib/kvorum/by-hand /var/lib/kvorum-backup/repository)
before=$(find "${repositories[@]}" -type f | sort)
dpkg -r kvorum >/dev/null
not is kvorum-backup.timer active
dpkg -P kvorum >/dev/null 2>&1
[ "$(find "${repositories[@]}" -type f | sort)" = "$before" ]
for gone in /var/lib/kvorum/default/member $metrics $settings /var/cache/kvorum-backup /etc/systemd/system/timers.target.wants/kvorum-backup.timer; do
	[ ! -e $gone ] && [ ! -L $gone ] || false
done
[ -e /etc/kvorum/backup.key ]
ok "removing and purging the package deletes no backup and no key"
echo "$passed passed, 0 failed"
