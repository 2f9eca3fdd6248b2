package mixed

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// restoreCommands returns, for restore and for import, the arguments for two states that differ only in a user.
func restoreCommands(t *testing.T) map[string][][]string {
	c := running(t, *server, 1)
	m := c.Members[0]
	etcdctl(t, m, "put", "key", "value")
	commands := map[string][][]string{}
	for _, name := range []string{"earlier", "later"} {
		etcdctl(t, m, "user", "add", name+":password")
		repository, snapshot := filepath.Join(c.Dir, "backups"), filepath.Join(c.Dir, name)
		run(t, *server, "backup", "--endpoints", m.Client, "--destination", repository, "--id", name)
		etcdctl(t, m, "snapshot", "save", snapshot)
		commands["restore"] = append(commands["restore"], []string{"restore", "--destination", repository, "--id", name})
		commands["import"] = append(commands["import"], []string{"import", snapshot})
	}
	m.Kill()
	return commands
}

func TestRestoredMembersFormOneClusterOrSayWhyNot(t *testing.T) {
	commands := restoreCommands(t)
	for name, states := range commands {
		t.Run(name+" without the other members", func(t *testing.T) {
			c := newCluster(t, 3)
			m := c.Members[0]
			run(t, *server, slices.Concat(states[0], []string{"--name", m.Name, "--data-dir", m.Dir})...)
			// A refused start does not count as the first one.
			for range 2 {
				refused(t, c, *server, m, "could split the cluster", m.Name+"=http://localhost:2380")
			}
		})
		t.Run(name+" of different states", func(t *testing.T) {
			c := newCluster(t, 3)
			for i, m := range c.Members {
				run(t, *server, slices.Concat(states[i/2], c.Identity(m))...)
			}
			odd := c.Members[2]
			start(t, c, *server, odd)
			serve(t, c, *server, c.Members[:2]...)
			await(t, odd, "the refusal", func() bool {
				if strings.Contains(odd.Log(), "ready to serve client requests") {
					t.Fatal("a member with other users has joined")
				}
				return strings.Contains(odd.Log(), "began with different data")
			})

			wipe(t, odd)
			run(t, *server, slices.Concat(states[0], c.Identity(odd))...)
			serve(t, c, *server, odd)
			hasKey(t, odd)
			run(t, *server, "status", "--dial-timeout=30s", "--command-timeout=60s", "--endpoints", endpoints(c.Members...))
		})
	}
	t.Run("status of two clusters with one id", func(t *testing.T) {
		var urls []string
		for range 2 {
			c := newCluster(t, 1)
			run(t, *server, slices.Concat(commands["restore"][0], []string{"--data-dir", c.Members[0].Dir})...)
			serve(t, c, *server, c.Members...)
			urls = append(urls, c.Members[0].Client)
		}
		out, err := exec.CommandContext(t.Context(), *server, "status", "--dial-timeout=30s", "--command-timeout=60s", "--endpoints", strings.Join(urls, ",")).CombinedOutput()
		if err == nil || !strings.Contains(string(out), "disagree about the history id") || !strings.Contains(string(out), "disagree about the members") {
			t.Fatalf("status did not report the split: %v: %s", err, out)
		}
	})
}
