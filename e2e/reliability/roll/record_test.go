package roll

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

var release = flag.String("release", "", "version of the program -old, under which TestRecord saves what that program stores")

// A recording says what the archive of a release holds. The archive has these directories:
//
//	m0, m1, m2   the data directories of a cluster that was killed, with authentication enabled
//	backups      a repository with the default settings
//	encrypted    an encrypted repository, which is also compressed if the release can do that
//	diverged     the directory of m2 after it has found that the others were rolled back, if the release marks that
type recording struct {
	// BasePort gives the peer URLs that the members have stored.
	BasePort int
	// Cluster is the content of each member.
	Cluster []string
	// Backups has the content of some backups of the default repository, by their ids.
	Backups map[string][]string
	// Latest is the id of the backup that --latest must choose.
	Latest   string
	Quota    bool
	Diverged bool
}

const (
	// The files may name the directory in which they were written, so it is the same on every machine.
	recordingDirectory = "/tmp/kvorum-recording"
	rootPassword       = "recorded"
	quotaPrefix        = "limited/"
)

func newRecordedCluster(t *testing.T, program, dir string, basePort int) *store {
	return storeOf(t, must(local.Options{BasePort: basePort}.New(program, dir, 3))(t))
}

// encrypted returns the flags of the encrypted repository in a directory.
func encrypted(t *testing.T, dir string) []string {
	key := filepath.Join(t.TempDir(), "key")
	check(t, os.WriteFile(key, []byte(strings.Repeat("01", 32)), 0o600))
	return []string{"--destination=" + dir + "/encrypted", "--encryption-key-file=" + key}
}

// recorder lets a release write one of each thing that it can store.
type recorder struct {
	*store
	recording
	minor int
}

// TestRecord writes the two files of a release in the directory releases. Run it once, with the program that was released.
func TestRecord(t *testing.T) {
	var minor int
	if _, err := fmt.Sscanf(*release, "0.%d.0", &minor); err != nil || *old == "" {
		t.Skip("this test needs -old PROGRAM and -release VERSION")
	}
	check(t, os.Mkdir(recordingDirectory, 0o700))
	t.Cleanup(func() { os.RemoveAll(recordingDirectory) })
	// These ports lie below those that other tests take.
	r := recorder{recording: recording{BasePort: 12_000 + 30*minor, Backups: map[string][]string{}}, minor: minor}
	r.store = newRecordedCluster(t, *old, recordingDirectory, r.BasePort)
	if minor >= 4 {
		r.cluster.Extra = []string{"--batch-lease-expiries"}
	}
	r.start()
	r.writeHistory()
	r.takeBackups()
	if minor >= 7 {
		r.rollBackDisks()
	}
	r.write("only in the WAL")
	r.expireLeases()
	r.enableAuthentication()
	r.cluster.KillAll()
	r.save()
}

func (r *recorder) writeHistory() {
	r.write("first")
	r.compact()
	r.write("second")
	// The first quota raises the data directory to format 2.
	if r.Quota = r.minor >= 3; r.Quota {
		r.command("quota", "set", quotaPrefix, "--max-keys=1")
	}
	r.expireLeases()
	// A member that stops writes a checkpoint.
	r.cluster.StopAll()
	r.start()
}

// expireLeases lets leases expire at once, which takes one log entry from feature level 5 on.
func (r *recorder) expireLeases() {
	for n := range 5 {
		lease := must(r.client.Grant(r.context(), 3))(r.t)
		must(r.client.Put(r.context(), fmt.Sprint("expiring/", n), "", clientv3.WithLease(lease.ID)))(r.t)
	}
	expired := func() bool {
		return must(r.client.Get(r.context(), "expiring/", clientv3.WithPrefix()))(r.t).Count == 0
	}
	if !suite.Eventually(limit, 100*time.Millisecond, expired) {
		r.t.Fatal("the leases have not expired")
	}
}

func (r *recorder) backUp(id, kind string) {
	r.command("backup", "--destination="+recordingDirectory+"/backups", "--id="+id, "--type="+kind)
}

func (r *recorder) takeBackups() {
	secret := append([]string{"backup"}, encrypted(r.t, recordingDirectory)...)
	// Compression raises the repository to format 2.
	if r.minor >= 4 {
		secret = append(secret, "--compress")
	}
	r.backUp("full", "full")
	r.command(append(secret, "--type=full")...)
	r.write("third")
	r.backUp("delta", "delta")
	r.command(append(secret, "--type=delta")...)
	r.Backups["delta"], r.Latest = r.content(), "delta"
}

// rollBackDisks abandons some writes and their backup, so that the next backup starts a timeline.
// The last member keeps those writes at first, and marks its directory as diverged.
func (r *recorder) rollBackDisks() {
	t, members := r.t, r.cluster.Members
	r.cluster.StopAll()
	for _, m := range members {
		run(t, "cp", "-a", m.Dir, m.Dir+".earlier")
	}
	r.start()
	for n := range 5 {
		r.write(fmt.Sprint("abandoned ", n))
	}
	r.backUp("abandoned", "delta")
	r.cluster.StopAll()

	for _, m := range members[:2] {
		check(t, os.RemoveAll(m.Dir))
		check(t, os.Rename(m.Dir+".earlier", m.Dir))
	}
	r.start(members[:2]...)
	r.write("after the rollback")
	ahead := members[2]
	check(t, r.cluster.Start(ahead))
	must(ahead.AwaitEnd(limit))(t)
	must(os.Stat(ahead.Dir + "/member/diverged"))(t)
	check(t, os.Rename(ahead.Dir, recordingDirectory+"/diverged"))
	check(t, os.Rename(ahead.Dir+".earlier", ahead.Dir))
	r.start(ahead)

	r.backUp("timeline", "full")
	r.Backups["timeline"], r.Latest, r.Diverged = r.content(), "timeline", true
}

func (r *recorder) enableAuthentication() {
	t, ctx := r.t, r.context()
	must(r.client.RoleAdd(ctx, "root"))(t)
	must(r.client.UserAdd(ctx, "root", rootPassword))(t)
	must(r.client.UserGrantRole(ctx, "root", "root"))(t)
	r.Cluster = r.content()
	must(r.client.AuthEnable(ctx))(t)
}

// save packs the directories. It turns their preallocated space into holes, which tar does not store.
func (r *recorder) save() {
	t, name := r.t, filepath.Join("releases", *release)
	run(t, "find", recordingDirectory, "-type", "f", "-size", "+8", "-exec", "fallocate", "--dig-holes", "{}", ";")
	run(t, "tar", "--create", "--xz", "--sparse", "--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--anchored", "--exclude=./m?.log",
		"--file="+name+".tar.xz", "--directory="+recordingDirectory, ".")
	check(t, os.WriteFile(name+".json", append(must(json.MarshalIndent(r.recording, "", "  "))(t), '\n'), 0o644))
}
