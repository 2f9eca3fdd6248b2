package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/suite"
)

// mistake is a deletion whose keys are left only in a backup and in the WAL.
type mistake struct {
	deployed
	good    int64 // This revision precedes the deletion.
	keys    []string
	printed string // The last command printed this.
}

func undoFromBackups(w *world) error {
	m := &mistake{deployed: deployed{w, "undo", "shop"}}
	if err := m.commit(); err != nil {
		return err
	}
	undo := fmt.Sprintf("undo shop app/ --prefix --rev %d", m.good)
	return suite.InOrder(
		m.prints(undo, "6 to create"),
		m.holds(nil), m.paste, m.holds(m.keys), m.paste, m.holds(nil),
		m.warnsOfCompaction,
		m.prints("history shop app/ --prefix --since 1h", "app/saved/0000", "app/later/0002", "DELETE"),
		m.prints("undo shop app/ --prefix --from-backup first", "3 to create"),
		m.paste, m.holds(m.keys[3:]),
		func() error { return m.withoutPermission(undo) },
		m.interrupted(undo, syscall.SIGTERM, 45*time.Second),
		m.interrupted(undo+" --apply", syscall.SIGKILL, 3*time.Minute),
		m.prints(undo+" --apply --from-backup pvc://backups/shop", "Target:"),
		m.holds(m.keys),
		func() error { return w.tool("kubectl", "delete", "namespace", m.namespace, "--wait=false") })
}

func (m *mistake) commit() error {
	return suite.InOrder(
		func() error { return m.createShop("networkPolicy: {enabled: true}") },
		func() error { return m.fill("app/saved", 3) },
		func() error { return m.take("first", "type: Full") },
		m.awaitBackup,
		func() error { return m.fill("app/later", 3) },
		func() (err error) { m.keys, err = m.content(); return err },
		func() error {
			return m.open(func(ctx context.Context, c *clientv3.Client, _ []string) error {
				deleted, err := c.Delete(ctx, "app/", clientv3.WithPrefix())
				if err != nil {
					return err
				}
				m.good = deleted.Header.Revision - 1
				return suite.ErrorOf(c.Compact(ctx, m.good+1))
			})
		})
}

// awaitBackup also waits for the cluster's status, in which the plugin looks for backups.
func (m *mistake) awaitBackup() error {
	if _, err := m.backupPhase("first", 4*time.Minute, "Completed"); err != nil {
		return err
	}
	return m.tool("kubectl", m.words("wait kvc/shop --for=jsonpath={.status.backup.lastRevision} --timeout=2m")...)
}

// warnsOfCompaction checks that the live history alone does not pass for the whole one.
func (m *mistake) warnsOfCompaction() error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, m.pluginPath(), m.words("history shop app/ --prefix")...)
	cmd.Env = m.env()
	out, err := cmd.CombinedOutput()
	for _, want := range []string{"a compaction has removed the changes before", "add --from-backup\n"} {
		if err != nil || !strings.Contains(string(out), want) {
			return fmt.Errorf("history printed %q without %q: %v", out, want, err)
		}
	}
	return nil
}

func (m *mistake) words(command string) []string {
	return strings.Fields("-n " + m.namespace + " " + command)
}

func (m *mistake) prints(command string, wanted ...string) func() error {
	return func() (err error) {
		begin := time.Now()
		m.printed, err = m.plugin(m.words(command)...)
		for _, want := range wanted {
			if err != nil || !strings.Contains(m.printed, want) {
				return fmt.Errorf("%s printed %q without %q: %v", command, m.printed, want, err)
			}
		}
		note("%s: %v", command, time.Since(begin).Round(time.Second))
		return m.noJob(45 * time.Second)
	}
}

func (m *mistake) refuses(command, reason string) func() error {
	return func() error {
		if out, err := m.plugin(m.words(command)...); err == nil || !strings.Contains(err.Error(), reason) {
			return fmt.Errorf("%s printed %q, and did not fail with %q: %v", command, out, reason, err)
		}
		return nil
	}
}

func (m *mistake) printedCommand() (string, error) {
	_, rest, found := strings.Cut(m.printed, "  kubectl kvorum -n "+m.namespace)
	command, _, _ := strings.Cut(rest, "\n")
	if !found || strings.Contains(strings.Replace(command, "--plan=/", "", 1), "=/") {
		return "", fmt.Errorf("there is no command without paths of the pod in %q", m.printed)
	}
	return strings.TrimSpace(command), nil
}

func (m *mistake) paste() error {
	command, err := m.printedCommand()
	if err != nil {
		return err
	}
	return m.prints(command, "Done.")()
}

func (m *mistake) holds(want []string) func() error {
	return func() error {
		got, err := m.content()
		if err != nil || !slices.Equal(got, want) {
			return fmt.Errorf("the cluster has %.20q instead of %.20q: %v", got, want, err)
		}
		return nil
	}
}

const undoJobs = "kvorum.io/backup-job=undo"

func (m *mistake) noJob(limit time.Duration) error {
	return await("the Job and its pod are gone", limit, func() error {
		for _, kind := range []string{"pods", "jobs"} {
			if left, err := m.list("-n", m.namespace, kind, "-l", undoJobs); err != nil || len(left) > 0 {
				return fmt.Errorf("%d %s are left: %v", len(left), kind, err)
			}
		}
		return nil
	})
}

func (m *mistake) interrupted(command string, signal os.Signal, limit time.Duration) func() error {
	return func() error {
		cmd := exec.Command(m.pluginPath(), m.words(command+" --from-backup")...)
		cmd.Env = m.env()
		if err := cmd.Start(); err != nil {
			return err
		}
		err := await("the Job's pod runs", 3*time.Minute, func() error {
			pods, err := m.list("-n", m.namespace, "pods", "-l", undoJobs)
			if err != nil || len(pods) == 0 || pods[0].text("status", "phase") != "Running" {
				return fmt.Errorf("none of %d pods runs: %v", len(pods), err)
			}
			return nil
		})
		_ = cmd.Process.Signal(signal) // Wait shows whether it came too late.
		if cmd.Wait() == nil || err != nil {
			return fmt.Errorf("the plugin was not interrupted: %v", err)
		}
		return m.noJob(limit)
	}
}

const forwarderYaml = `
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: forwarder, namespace: undo}
rules:
- {apiGroups: ["", kvorum.io], resources: [kvorumclusters, pods, configmaps, secrets], verbs: [get]}
- {apiGroups: [""], resources: [pods/portforward], verbs: [get, create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: forwarder, namespace: undo}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: forwarder}
subjects: [{kind: ServiceAccount, name: default, namespace: undo}]
`

// withoutPermission runs a command as a user who may only forward ports.
func (m *mistake) withoutPermission(command string) error {
	if err := m.apply(forwarderYaml); err != nil {
		return err
	}
	token, err := m.ctl("-n", m.namespace, "create", "token", "default")
	if err != nil {
		return err
	}
	admin, err := os.ReadFile(filepath.Join(m.run, "admin.conf"))
	if err != nil {
		return err
	}
	own := strings.NewReplacer("users: [", "users: [{name: own, user: {token: "+strings.TrimSpace(token)+"}}, ", "user: admin", "user: own")
	file := filepath.Join(m.run, "forwarder.conf")
	if err := os.WriteFile(file, []byte(own.Replace(string(admin))), 0o600); err != nil {
		return err
	}
	out, err := m.plugin(append(m.words(command), "--kubeconfig", file)...)
	if err == nil || !strings.Contains(err.Error(), "permissions: create jobs.batch") {
		return fmt.Errorf("a user who may not create Jobs got %q: %v", out, err)
	}
	return nil
}
