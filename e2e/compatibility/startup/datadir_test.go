package startup

import (
	"encoding/json"
	"strings"
	"syscall"
	"testing"
)

// dirStrays puts what file systems, desktops and provisioning tools leave into each of the directories.
func dirStrays(directories string) string {
	return "for d in " + directories + "; do mkdir -p $d/lost+found $d/.snapshot/hourly.0; " +
		"for f in .keep .nfs0000000000a1b2c300000001 .DS_Store; do echo x >$d/$f; done; done\n"
}

const (
	dirLaxerRow   = "A data directory that etcd cannot use"
	dirPartialRow = "Only the database or only the WAL"
)

// dirProvisioned starts a new member, and then restarts it, on what a script has prepared.
func dirProvisioned(script string, flags ...string) func(*trial) string {
	return func(tr *trial) string {
		m := newDirMember(tr, "m", flags...)
		m.sh(script)
		return m.twice()
	}
}

// dirChanged starts the server on the directory that a program has filled and a script has changed. The default program is the trial's.
func dirChanged(program, script string, flags ...string) func(*trial) string {
	return func(tr *trial) string {
		m := newDirMember(tr, "m", flags...)
		if program == "" {
			m.fill(tr.program, syscall.SIGKILL)
		} else {
			m.fill(peer(program), syscall.SIGTERM)
		}
		if strings.Contains(script, "restored") {
			m.restore("restored")
		}
		m.sh(script)
		return m.result()
	}
}

func TestNewDataDirectories(t *testing.T) {
	const twice = dirEmpty + "; then " + dirHasKey
	compare(t, []input{
		{name: "empty snap and wal with stray files at each level", short: true, try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.sh(dirStrays("m m/member m/member/snap m/member/wal"))
			return m.result()
		}},
		{name: "a script creates empty snap and wal before each start", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.sh("mkdir -p m/member/snap m/member/wal")
			first := m.result()
			m.sh("mkdir -p m/member/snap m/member/wal")
			return first + "; then " + m.result()
		}},
		{name: "wal-dir with stray files", try: dirProvisioned(dirStrays("wal")+"touch wal/README", "--wal-dir", "wal")},
		{name: "relative paths with slashes spaces and accents", try: dirProvisioned("true", "--data-dir", "./a b//données/./m/", "--wal-dir", "a b/données/m/wal/")},
		{name: "modes 0777 0755 and setgid", try: dirProvisioned("mkdir -p m/member wal; chmod 2777 m wal; chmod 2755 m/member", "--wal-dir", "wal")},
		{name: "links at each level", try: dirProvisioned("mkdir a b c d; ln -s a m; ln -s ../b a/member; ln -s ../c b/snap; ln -s ../d b/wal")},
		{name: "wal-dir is a link", try: dirProvisioned("mkdir a; ln -s a wal", "--wal-dir", "wal")},
		{name: "data-dir is a dangling link", try: dirProvisioned("ln -s missing m")},
		{name: "member is a dangling link", try: dirProvisioned("mkdir m; ln -s missing m/member")},
		{name: "wal is a dangling link", try: dirProvisioned("mkdir -p m/member; ln -s missing m/member/wal")},
		{name: "wal-dir is a dangling link", try: dirProvisioned("ln -s missing wal", "--wal-dir", "wal"),
			differs: &difference{refuses, "A broken link as `--wal-dir`", "a broken link"}},
		{name: "data-dir is a file", try: dirProvisioned("touch m")},
		{name: "member and snap are mount points", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.sh("mkdir -p m/member a/snap b/lost+found")
			m.mounts = "mount --bind a m/member; mount --bind b m/member/snap"
			return m.twice()
		}},
		{name: "wal is a mount point", differs: &difference{result: twice + " on that volume", documented: dirLaxerRow}, try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.sh("mkdir -p m/member/wal a/lost+found")
			m.mounts = "mount --bind a m/member/wal"
			result := m.twice()
			if _, ok := tr.command("sh", "-c", "ls a/*.log"); ok {
				result += " on that volume"
			}
			return result
		}},
		{name: "a read-only volume", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.mounts = "mkdir -p m; mount -t tmpfs -o ro none m"
			return m.result()
		}},
		{name: "an ordinary user in root's open directories below a closed parent", try: func(tr *trial) string {
			m := newDirMember(tr, "m", "--data-dir", "parent/m")
			m.sh("mkdir -p parent/m/member; chmod 711 parent; chmod 777 parent/m parent/m/member")
			m.asNobody = true
			return m.twice()
		}},
		{name: "an ordinary user in an unwritable directory", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.sh("mkdir -m 755 m")
			m.asNobody = true
			return m.result()
		}},
		{name: "leftovers of a killed first start of etcd", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			p := m.launch(peer("etcd"), append(dirCluster(m, newDirMember(tr, "absent")), "--initial-cluster-state=existing")...)
			tr.await("etcd to give up", p.exited)
			m.sh("test -s m/member/snap/db; mkdir m/member/wal.tmp; touch m/member/.touch m/member/wal.tmp/0000000000000000-0000000000000000.wal")
			return m.twice()
		}},
	})
}

func TestLongUsedDataDirectories(t *testing.T) {
	compare(t, []input{
		{name: "stray files at each level", try: dirChanged("", dirStrays("$(find m -type d)"))},
		{name: "a sparse copy without hidden or empty files and directories", try: dirChanged("",
			"mv m old; cp -r --sparse=always old m; chmod -R go+rX m; rm -rf m/member/.[a-z]*; find m -empty -delete")},
		{name: "a copy by tar with macOS metadata", try: dirChanged("",
			`mv m old; mkdir m; tar -C old -c . | tar -C m -x; find m -type f | while read f; do echo x >"${f%/*}/._${f##*/}"; done`)},
		{name: "moved behind links", try: dirChanged("",
			`mv m/member volume; ln -s ../volume m/member; for d in volume/*/; do mv $d .; ln -s "$PWD/$(basename $d)" volume; done`)},
		{name: "all files removed", try: dirChanged("", "rm -rf m/*")},
		{name: "all files of member removed", try: dirChanged("", "rm -rf m/member/*")},
		{name: "wal-dir added with its default", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.fill(tr.program, syscall.SIGKILL)
			return m.result("--wal-dir", tr.path("m/member/wal"))
		}},
		{name: "wal-dir with its default left out", try: func(tr *trial) string {
			m := newDirMember(tr, "m", "--wal-dir", "m/member/wal")
			m.fill(tr.program, syscall.SIGKILL)
			m.flags = nil
			return m.result()
		}},
		{name: "all files removed but those in wal-dir", try: dirChanged("", "rm -rf m/*", "--wal-dir", "wal"),
			differs: &difference{refuses, dirPartialRow, "holds a member's WAL"}},
	})
}

func TestLongDataDirectoriesOfEtcd(t *testing.T) {
	mounted := func(directory string) func(*trial) string {
		return func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.fill(peer("etcd"), syscall.SIGTERM)
			m.sh("mv " + directory + " volume; mkdir volume/lost+found " + directory)
			m.mounts = "mount --bind volume " + directory
			return m.twice()
		}
	}
	compare(t, []input{
		{name: "stray files and leftovers", try: dirChanged("etcd", dirStrays("m m/member m/member/snap m/member/wal")+
			"mkdir m/member/wal.tmp; cd m/member; echo x | tee .touch snap/db.tmp.1 snap/tmp1 wal/0.tmp wal/._0000000000000000-0000000000000000.wal")},
		{name: "wal-dir with macOS metadata", try: dirChanged("etcd", "echo x >wal/._0000000000000000-0000000000000000.wal", "--wal-dir", "wal")},
		{name: "snap and wal are links", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.fill(peer("etcd"), syscall.SIGTERM)
			m.sh("mv m/member/snap m/member/wal .; ln -s ../../snap ../../wal m/member")
			return m.twice()
		}},
		{name: "member is a mount point", try: mounted("m/member")},
		{name: "wal is a mount point", try: mounted("m/member/wal")},
		{name: "snap is a mount point", try: mounted("m/member/snap"), differs: &difference{refuses, "`member/snap` is a mount point", "is a mount point"}},
		{name: "only the WAL", try: dirChanged("etcd", "rm -r m/member/snap"), differs: &difference{refuses, dirPartialRow, "is missing or empty"}},
	})
}

func TestLongUndoingAConversion(t *testing.T) {
	mounted := func(directory string) func(*trial) {
		return func(tr *trial) {
			m := newDirMember(tr, "m")
			m.fill(peer("etcd"), syscall.SIGTERM)
			m.sh("mv " + directory + " volume; mkdir volume/lost+found " + directory)
			m.mounts = "mount --bind volume " + directory
			p := m.launch(tr.program)
			m.expect(dirHasKey, m.describe(p))
			var logged struct{ Command string }
			for line := range strings.Lines(p.output()) {
				_ = json.Unmarshal([]byte(line), &logged)
			}
			m.mounts += "\n" + logged.Command + " || exit 1"
			m.expect(dirHasKey, m.describe(m.launch(peer("etcd"))))
		}
	}
	firstRun(t, []firstTest{
		{name: "member is a mount point", run: mounted("m/member")},
		{name: "wal is a mount point", run: mounted("m/member/wal")},
	})
}

func TestManualRestores(t *testing.T) {
	compare(t, []input{
		{name: "moved into the emptied member", short: true, try: dirChanged("", "rm -rf m/member/*; mv restored/member/* m/member/")},
		{name: "moved into the emptied data-dir", try: dirChanged("etcd", "rm -rf m/*; mv restored/* m/")},
		{name: "copied over the old files", try: dirChanged("", "cp -r restored/member m/"),
			differs: &difference{refuses, "A restored snapshot that is copied over", "a restored snapshot was copied into it"}},
		{name: "copied over the old files, which are then moved as advised", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.fill(peer("etcd"), syscall.SIGTERM)
			m.sh("rm -r m")
			// The restore comes later, because its directory would prevent the empty start.
			m.expect(dirEmpty, m.result())
			m.restore("restored")
			m.sh("cp -r restored/member m/; mkdir old; for f in m/member/*; do case $f in */snap|*/wal) ;; *) mv $f old;; esac; done")
			return m.result()
		}},
		{name: "only a snapshot copied to db", differs: &difference{refuses, dirPartialRow, "kvorum import"}, try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.fill(peer("etcd"), syscall.SIGTERM)
			m.sh("rm -r m; mkdir -p m/member/snap; cp s.db m/member/snap/db")
			// etcd skips the new entries that the snapshot seems to contain, so it may never become healthy.
			p := m.launch(tr.program)
			tr.await("Raft to start", func() bool { return p.exited() || strings.Contains(p.output(), "now serving peer") })
			if p.exited() {
				return refuses
			}
			return starts
		}},
		{name: "restored with defaults, started with its own URL as by kubeadm", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.fill(peer("etcd"), syscall.SIGTERM)
			m.sh("rm -r m; " + peer("etcdutl") + " snapshot restore s.db --data-dir m")
			return m.result()
		}},
		{name: "restored alone, started as one of three", short: true,
			differs: &difference{refuses, "A restored member whose flags name other members", "could split the cluster"},
			try: func(tr *trial) string {
				m := newDirMember(tr, "m")
				m.fill(peer("etcd"), syscall.SIGTERM)
				m.sh("rm -r m")
				m.restore("m")
				return m.result(dirCluster(m, newDirMember(tr, "b"), newDirMember(tr, "c"))...)
			}},
		{name: "a member that etcd has run alone, started as one of three", try: func(tr *trial) string {
			m := newDirMember(tr, "m")
			m.fill(peer("etcd"), syscall.SIGTERM)
			m.sh("rm -r m")
			m.restore("m")
			m.fill(peer("etcd"), syscall.SIGTERM)
			return m.result(dirCluster(m, newDirMember(tr, "b"), newDirMember(tr, "c"))...)
		}},
	})
}
