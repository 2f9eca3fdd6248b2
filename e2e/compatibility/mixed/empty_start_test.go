package mixed

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"kvorum.io/e2e/harness/local"
)

func TestNoMistakeInThePathStartsAnEmptyCluster(t *testing.T) {
	c := newCluster(t, 1)
	m := c.Members[0]
	home := filepath.Join(c.Dir, "etcd")
	data := filepath.Join(home, "default")
	m.Dir = data
	storeKey(t, c, etcd())
	mistakes := func(paths ...string) {
		t.Helper()
		before := run(t, "find", home)
		for _, m.Dir = range paths {
			refused(t, c, *server, m, "would start an empty cluster", data, "KVORUM_START_EMPTY")
		}
		if after := run(t, "find", home); after != before {
			t.Fatalf("a refused start has changed the files:\n%s", after)
		}
	}
	mistakes(home, data+"/member", data+"/member/wal", data+"/default", data+".etcd", home+"/data/default", c.Dir, c.Dir+"/etdc/default", c.Dir+"/kvorum")

	c.Extra = []string{"--wal-dir", data}
	mistakes(filepath.Join(t.TempDir(), "swapped"))
	c.Extra = nil

	m.Dir = data
	serve(t, c, *server, m)
	hasKey(t, m)
	must(t, m.Stop(limit))
	mistakes(home, data+"/member", data+".etcd")

	// This is the first half of the command that undoes the conversion.
	must(t, os.Rename(data+"/member", data+"/member.kvorum"))
	mistakes(data)

	t.Setenv("KVORUM_START_EMPTY", "true")
	serve(t, c, *server, m)
}

func TestTheContentsOfMemberAreNotTakenForAnEmptyDirectory(t *testing.T) {
	c := newCluster(t, 1)
	m := storeKey(t, c, etcd())
	moved := filepath.Join(t.TempDir(), "moved")
	must(t, os.Rename(filepath.Join(m.Dir, "member"), moved))
	m.Dir = moved
	refused(t, c, *server, m, "would start an empty cluster", moved+"/snap/db")
}

func TestAMemberWithAnotherAddressStartsBesideEtcdsData(t *testing.T) {
	c := newCluster(t, 1)
	storeKey(t, c, etcd())
	other := newCluster(t, 1)
	other.Members[0].Dir = filepath.Join(c.Dir, "second")
	serve(t, other, *server, other.Members...)
}

// kube-bench runs this command, and wants the name as the first word too.
func TestPsFindsAMemberThatWasStartedAsEtcd(t *testing.T) {
	c := newCluster(t, 1)
	m := c.Members[0]
	// The second program passes the name as the images do.
	image := filepath.Join(c.Dir, "image")
	must(t, os.WriteFile(image, fmt.Appendf(nil, "#!/bin/sh\nexec '%s' /usr/local/bin/etcd \"$@\"\n", *server), 0o700))
	for program, wanted := range map[string]bool{filepath.Join(filepath.Dir(*server), "etcd"): true, image: true, *server: false} {
		serve(t, c, program, m)
		if found := foundAsEtcd(m); found != wanted {
			t.Errorf("%s: found as etcd: %v", program, found)
		}
		must(t, m.Stop(limit))
	}
}

func foundAsEtcd(m *local.Member) bool {
	// ps fails if it finds nothing.
	processes, _ := exec.Command("ps", "-ww", "-C", "etcd", "-o", "cmd", "--no-headers").Output()
	for line := range strings.Lines(string(processes)) {
		if strings.Contains(line, m.Dir) {
			return regexp.MustCompile(`^(\S*/)*etcd `).MatchString(line)
		}
	}
	return false
}
