package startup

import (
	"slices"
	"strings"
	"syscall"
	"testing"
)

// firstFails lets a start fail, and then starts the member with another peer URL and WAL directory.
func firstFails(flags func(*dirMember) []string) func(*trial) string {
	return func(tr *trial) string {
		m := newDirMember(tr, "m")
		m.fails(append(flags(m), "--wal-dir", "wal")...)
		m.peer = tr.url("http")
		return m.result()
	}
}

func firstFlags(flags ...string) func(*dirMember) []string {
	return func(*dirMember) []string { return flags }
}

func firstBusy(flag string) func(*dirMember) []string {
	return func(m *dirMember) []string { return []string{flag, m.occupy(m.url("http"))} }
}

// firstOfEtcd lets a start fail on etcd's directory, which etcd must still be able to use.
func firstOfEtcd(flags func(*dirMember) []string) func(*trial) string {
	return func(tr *trial) string {
		m := newDirMember(tr, "m")
		m.fill(peer("etcd"), syscall.SIGTERM)
		m.fails(flags(m)...)
		return m.describe(m.launch(peer("etcd")))
	}
}

const firstBadToken = "--auth-token=jwt,priv-key=missing.pem,sign-method=RS256"

func TestFailedFirstStarts(t *testing.T) {
	missingCertificate := func(m *dirMember) []string {
		return []string{"--listen-client-urls", m.url("https"), "--cert-file", "missing.pem", "--key-file", "missing.pem"}
	}
	compare(t, []input{
		{name: "busy peer port", short: true, try: firstFails(func(m *dirMember) []string { m.occupy(m.peer); return nil })},
		{name: "busy client port", try: firstFails(firstBusy("--listen-client-urls"))},
		{name: "busy HTTP port", try: firstFails(firstBusy("--listen-client-http-urls"))},
		{name: "missing certificate", try: firstFails(missingCertificate)},
		{name: "no cluster to join", try: firstFails(func(m *dirMember) []string {
			return append(dirCluster(m, newDirMember(m.trial, "absent")), "--initial-cluster-state=existing")
		})},
		{name: "busy port, then a restore into the directory", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.fill(peer("etcd"), syscall.SIGTERM)
			m.sh("rm -r m; mkdir m")
			m.fails(firstBusy("--listen-client-urls")(m)...)
			m.restore("m")
			return m.result()
		}},
		{name: "busy port with discovery", try: func(tr *trial) string {
			registry, m := newDirMember(tr, "registry"), newDirMember(tr, "m")
			registry.launch(peer("etcd")).outcome(registry.client, nil)
			registry.etcdctl("put", "/_etcd/registry/token/_config/size", "1")
			start := func(clientURL string) *process {
				return tr.start("--name", "m", "--listen-client-urls", clientURL, "--advertise-client-urls", m.client, "--listen-peer-urls", m.peer,
					"--initial-advertise-peer-urls", m.peer, "--discovery-token", "token", "--discovery-endpoints", registry.client)
			}
			tr.await("the start to fail", start(m.occupy(tr.url("http"))).exited)
			m.peer = tr.url("http")
			return m.describe(start(m.client))
		}},
		{name: "full disk", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			first := strings.Join(memberFlags("m", m.client, tr.url("http")), " ")
			m.mounts = `mkdir m; mount -t tmpfs -o size=128k none m; if "$1" ` + first + "; then exit 1; fi; mount -o remount,size=256m m"
			return m.result()
		}},
		{name: "busy port on a directory of etcd", try: firstOfEtcd(firstBusy("--listen-client-urls"))},
		{name: "missing certificate on a directory of etcd", try: firstOfEtcd(missingCertificate)},
		{name: "missing key for tokens on a directory of etcd", try: firstOfEtcd(firstFlags(firstBadToken))},
		{name: "bad audit log on a directory of etcd", try: firstOfEtcd(firstFlags("--audit-log-path", "s.db/audit"))},
		{name: "bad Unix socket on a directory of etcd", try: firstOfEtcd(firstFlags("--listen-client-urls", "unix:///missing/socket"))},
		{name: "busy reusable port on a directory of etcd", try: firstOfEtcd(func(m *dirMember) []string {
			return append(firstBusy("--listen-client-urls")(m), "--socket-reuse-port")
		})},
	})
}

// A firstTest has no counterpart in etcd.
type firstTest struct {
	name string
	run  func(*trial)
}

func firstRun(t *testing.T, tests []firstTest) {
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) { test.run(kvorumOnly(t)) })
	}
}

func (m *dirMember) expect(expected, actual string) {
	m.Helper()
	if actual != expected {
		m.Fatalf("the member %s, but the expected result is that it %s:\n%s", actual, expected, tail(m.output()))
	}
}

func TestLongInterruptedFirstStarts(t *testing.T) {
	startsAfter := func(flags func(*dirMember) []string) func(*trial) {
		return func(tr *trial) { (&dirMember{trial: tr}).expect(dirEmpty, firstFails(flags)(tr)) }
	}
	killedAt := func(point string) func(*trial) {
		return func(tr *trial) {
			m := newDirMember(tr, "m")
			m.env = []string{"KVORUM_FAIL_POINT=" + point + ":1"}
			m.fails("--wal-dir", "wal")
			m.env, m.peer = nil, tr.url("http")
			m.expect(dirEmpty, m.result())
		}
	}
	firstRun(t, []firstTest{
		{name: "killed while it creates the store", run: killedAt("mvcc.manifest.before-rename")},
		{name: "killed while it creates the WAL", run: killedAt("raft.log.before-rename")},
		// After these two, etcd has stored its old peer URL and never becomes healthy.
		{name: "busy metrics port", run: startsAfter(firstBusy("--listen-metrics-urls"))},
		{name: "missing key for tokens", run: startsAfter(firstFlags(firstBadToken))},
		{name: "a late failure leaves no file", run: func(tr *trial) {
			m := newDirMember(tr, "m", "--data-dir", "parent/m", "--wal-dir", "parent/wal")
			m.fails("--audit-log-path", ".")
			m.sh("find .; test ! -e parent")
		}},
		{name: "an imported directory keeps its data and its guard", run: func(tr *trial) {
			m := newDirMember(tr, "m")
			m.fill(peer("etcd"), syscall.SIGTERM)
			m.sh("rm -r m; " + tr.program + " import s.db --data-dir m --name m --initial-advertise-peer-urls " + m.peer + " --initial-cluster m=" + m.peer)
			m.fails("--audit-log-path", ".", "--wal-dir", "wal")
			m.expect(refuses, m.result(dirCluster(m, newDirMember(tr, "b"))...))
			m.expect(dirHasKey, m.result())
		}},
		{name: "a wrong token is explained once and can be corrected", run: func(tr *trial) {
			a, b := newDirMember(tr, "a"), newDirMember(tr, "b")
			a.flags, b.flags = dirCluster(a, b), dirCluster(a, b)
			right, wrong := a.launch(tr.program), b.launch(tr.program, "--initial-cluster-token", "other")
			for _, p := range []*process{right, wrong} {
				p.dirAwaitLog("request cluster ID mismatch")
				p.dirAwaitLog("due to cluster ID mismatch")
			}
			own, other := firstClusterID(right), firstClusterID(wrong)
			// The refused peer calls every second while a third process starts and fails.
			b.fails()
			for line := range strings.Lines(right.output()) {
				if strings.Contains(line, "cluster ID mismatch") && slices.ContainsFunc([]string{own, other, "--initial-cluster-token", "restart"},
					func(phrase string) bool { return !strings.Contains(line, phrase) }) {
					tr.Errorf("the line lacks an id or the advice: %s", line)
				}
			}
			wrong.end(syscall.SIGKILL)
			b.expect(dirEmpty, b.result())
			if count := strings.Count(right.output(), "request cluster ID mismatch"); count != 1 {
				tr.Errorf("the refusal was logged %d times", count)
			}
			// Now that it has data, other flags change nothing.
			b.expect(dirHasKey, b.result("--initial-cluster-token", "other"))
		}},
		{name: "a forgotten initial-cluster-state can be added", run: func(tr *trial) {
			a, b := newDirMember(tr, "a"), newDirMember(tr, "b")
			a.launch(tr.program).outcome(a.client, nil)
			a.etcdctl("put", "key", "value")
			a.etcdctl("member", "add", "b", "--peer-urls", b.peer)
			b.flags = dirCluster(a, b)
			wrong := b.launch(tr.program)
			wrong.dirAwaitLog("cluster ID mismatch")
			wrong.end(syscall.SIGTERM)
			b.expect(dirHasKey, b.result("--initial-cluster-state=existing"))
		}},
		{name: "a waiting member does not found a cluster of one without its flags", run: func(tr *trial) {
			a := newDirMember(tr, "a")
			first := a.waits(dirCluster(a, newDirMember(tr, "b"))...)
			a.keeps(first, "--initial-cluster", "default=http://localhost:2380")
		}},
		{name: "a waiting member stays in a cluster that can form without it", run: func(tr *trial) {
			a := newDirMember(tr, "a")
			first := a.waits(append(dirCluster(a, newDirMember(tr, "b"), newDirMember(tr, "c")), "--wal-dir", "wal")...)
			a.keeps(first, "--wal-dir", "other")
		}},
		{name: "a waiting member takes a corrected cluster and WAL directory", run: func(tr *trial) {
			a := newDirMember(tr, "a")
			a.waits(append(dirCluster(a, newDirMember(tr, "b")), "--wal-dir", "wal")...)
			a.expect(dirEmpty, a.result("--wal-dir", "other"))
			// Now that it has data, it needs both of its directories.
			a.expect(refuses, a.result("--wal-dir", "wal"))
			a.sh("mv a unmounted")
			a.expect(refuses, a.result("--wal-dir", "other"))
			a.sh("mv unmounted a")
			a.expect(dirHasKey, a.result("--wal-dir", "other"))
		}},
		{name: "a waiting member's WAL is reused only by its own data directory", run: func(tr *trial) {
			a, b := newDirMember(tr, "a", "--wal-dir", "wal"), newDirMember(tr, "b", "--wal-dir", "wal")
			a.waits(dirCluster(a, b)...)
			b.expect(refuses, b.result())
			a.sh("rm -r a")
			a.expect(dirEmpty, a.result())
		}},
		{name: "a member that moves its blank WAL joins its cluster", run: func(tr *trial) {
			a, b := newDirMember(tr, "a"), newDirMember(tr, "b")
			a.flags, b.flags = dirCluster(a, b), dirCluster(a, b)
			a.waits()
			b.launch(tr.program)
			a.expect(dirEmpty, a.result("--wal-dir", "wal"))
			if strings.Contains(tr.output(), "damaged") {
				tr.Errorf("the new WAL counts as damaged:\n%s", tr.output())
			}
		}},
		{name: "a source that never responds leaves no standby", run: func(tr *trial) {
			m := newDirMember(tr, "m")
			p := m.launch(tr.program, "--standby-of", tr.url("http"))
			p.dirAwaitLog("cannot follow its source")
			p.outcome(m.client, nil)
			if out, _ := m.command(peer("etcdctl"), "--endpoints", m.client, "put", "key", "value"); !strings.Contains(out, "read-only standby") {
				tr.Errorf("the write was not refused: %s", out)
			}
			p.end(syscall.SIGKILL)
			m.expect(dirEmpty, m.result())
		}},
		{name: "a member restored by etcdutl stays out of the running cluster", run: func(tr *trial) {
			a, b := newDirMember(tr, "a"), newDirMember(tr, "b")
			a.flags, b.flags = dirCluster(a, b), dirCluster(a, b)
			a.launch(tr.program)
			b.fill(tr.program, syscall.SIGKILL)
			b.sh("rm -r b")
			b.restore("b", b.flags...)
			b.launch(tr.program).dirAwaitLog("began with different data")
		}},
	})
}

// waits starts a member that finds no cluster, and kills it.
func (m *dirMember) waits(flags ...string) *process {
	p := m.launch(m.program, flags...)
	p.dirAwaitLog("now serving peer")
	p.end(syscall.SIGKILL)
	return p
}

// keeps expects the next start to stay in the cluster of the first one, and to say so.
func (m *dirMember) keeps(first *process, flags ...string) {
	if next := m.waits(flags...); firstClusterID(next) != firstClusterID(first) || !strings.Contains(next.output(), "keeping the initial cluster") {
		m.Errorf("the cluster id has changed, or the warning is missing:\n%s", next.output())
	}
}

func firstClusterID(p *process) string {
	_, rest, _ := strings.Cut(p.output(), `"cluster-id":"`)
	id, _, found := strings.Cut(rest, `"`)
	if !found {
		p.trial.Fatalf("the log has no cluster id:\n%s", tail(p.output()))
	}
	return id
}
