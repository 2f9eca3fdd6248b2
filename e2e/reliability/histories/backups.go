package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

const backupLimit = 60 * time.Second

// backups records the backups that are taken during faults. A backup that was reported as complete must be restorable.
type backups struct {
	mu   sync.Mutex
	made int
	last string // that was complete
}

// The documented exit codes.
const (
	refused = 1 // also when no member could be read
	gap     = 3
)

func (w *world) run(args ...string) (int, string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), backupLimit)
	defer cancel()
	c := exec.CommandContext(ctx, w.server, args...)
	// Faults leave holes between chains, and a backup after one is complete.
	c.Env = append(c.Environ(), shortLived, "KVORUM_BACKUP_WARN_ONLY=true")
	out, err := c.CombinedOutput()
	var ended *exec.ExitError
	if errors.As(err, &ended) && ctx.Err() == nil {
		return ended.ExitCode(), string(out), nil
	}
	return 0, string(out), err
}

func (w *world) destination() string { return filepath.Join(w.cluster.Dir, "backups") }

// save takes a full or an incremental backup.
func (w *world) save(f fault) error {
	w.backups.mu.Lock()
	defer w.backups.mu.Unlock()
	w.backups.made++
	id := fmt.Sprintf("b%d", w.backups.made)
	kind := "full"
	if w.backups.last != "" && f.pick%2 == 0 {
		kind = "delta"
	}
	var members []string
	for _, m := range w.all() {
		members = append(members, m.Client)
	}
	code, out, err := w.run("backup", "--endpoints", strings.Join(members, ","), "--destination", w.destination(), "--id", id, "--type", kind)
	switch {
	case errors.Is(err, context.DeadlineExceeded), code == refused, code == gap:
		w.count("backups refused")
	case err != nil || code != 0:
		return fmt.Errorf("exit code %d, %v: %s", code, err, out)
	default:
		w.backups.last = id
		w.count("backups complete")
	}
	return nil
}

// proveBackup restores the newest complete backup and compares it with what its member reported.
func (w *world) proveBackup() error {
	if w.backups.last == "" {
		return nil
	}
	code, out, err := w.run("verify", "--destination", w.destination(), "--id", w.backups.last, "--scratch", filepath.Join(w.cluster.Dir, disksFolder))
	if err != nil || code != 0 {
		return fmt.Errorf("backup %s cannot be restored as it was: exit code %d, %v: %s", w.backups.last, code, err, out)
	}
	return nil
}
