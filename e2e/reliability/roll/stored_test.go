package roll

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"kvorum.io/e2e/harness/project"
)

// TestStoredDataOfEveryReleaseOpens upgrades each recorded cluster with all members stopped, and restores its backups.
func TestStoredDataOfEveryReleaseOpens(t *testing.T) {
	if *server == "" {
		t.Skip("this test needs -server PROGRAM")
	}
	if _, err := os.Stat(filepath.Join("releases", project.LastVersion+".json")); err != nil {
		t.Errorf("release %s has no recording; run TestRecord with its program: %v", project.LastVersion, err)
	}
	for _, file := range must(filepath.Glob("releases/*.json"))(t) {
		name := strings.TrimSuffix(file, ".json")
		t.Run(filepath.Base(name), func(t *testing.T) {
			var recorded recording
			check(t, json.Unmarshal(must(os.ReadFile(file))(t), &recorded))
			dir := t.TempDir()
			run(t, "tar", "--extract", "--no-same-owner", "--file="+name+".tar.xz", "--directory="+dir)
			openBackups(t, dir, recorded)
			openCluster(t, dir, recorded)
		})
	}
}

func openBackups(t *testing.T, dir string, recorded recording) {
	run(t, *server, append([]string{"verify", "--latest"}, encrypted(t, dir)...)...)
	for id, content := range recorded.Backups {
		which := "--id=" + id
		if id == recorded.Latest {
			which = "--latest"
		}
		restored := restore(t, dir, which)
		restored.expect("the restore of "+id, content)
		restored.expectQuota(recorded)
		restored.cluster.KillAll()
	}
}

func restore(t *testing.T, dir, which string) *store {
	s := newStore(t, *server)
	args := []string{"restore", "--destination=" + dir + "/backups", which, "--bump-revision=0", "--mark-compacted=false"}
	run(t, *server, append(args, s.cluster.Identity(s.member)...)...)
	s.start()
	return s
}

func openCluster(t *testing.T, dir string, recorded recording) {
	s := newRecordedCluster(t, *server, dir, recorded.BasePort)
	s.start()
	s.disableAuthentication()
	for _, m := range s.cluster.Members {
		s.connect(m)
		s.expect("member "+m.Name, recorded.Cluster)
	}
	s.expectQuota(recorded)

	// The cluster goes on, and so does its repository.
	s.compact()
	s.write("after the upgrade")
	s.command("backup", "--destination="+dir+"/backups", "--type=full")
	written := s.content()
	if recorded.Diverged {
		s.expectRefusalOf(dir + "/diverged")
	}
	s.cluster.KillAll()
	restore(t, dir, "--latest").expect("the restore of the new backup", written)
}

// disableAuthentication proves that it was enabled, and that the recorded password logs in.
func (s *store) disableAuthentication() {
	t := s.t
	if _, err := s.client.Get(s.context(), "overwritten"); !errors.Is(err, rpctypes.ErrUserEmpty) {
		t.Fatalf("a read without a login has the result %v", err)
	}
	root := must(clientv3.New(clientv3.Config{Endpoints: []string{s.member.Client}, Username: "root", Password: rootPassword, Logger: zap.NewNop()}))(t)
	defer root.Close()
	must(root.AuthDisable(s.context()))(t)
}

func (s *store) expectQuota(recorded recording) {
	must(s.client.Put(s.context(), quotaPrefix+"first", ""))(s.t)
	_, err := s.client.Put(s.context(), quotaPrefix+"second", "")
	if refused := err != nil && strings.Contains(err.Error(), "quota"); refused != recorded.Quota {
		s.t.Errorf("the release had a quota: %t, but a put beyond it has the result %v", recorded.Quota, err)
	}
}

// expectRefusalOf starts the last member on a directory whose writes the others have lost.
func (s *store) expectRefusalOf(diverged string) {
	m := s.cluster.Members[2]
	m.Kill()
	m.Dir = diverged
	check(s.t, s.cluster.Start(m))
	must(m.AwaitEnd(limit))(s.t)
	if !strings.Contains(m.Log(), "restored to an earlier time") {
		s.t.Errorf("the diverged member has stopped for another reason:\n%s", m.Tail())
	}
}
