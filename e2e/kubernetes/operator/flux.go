package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

// These are the results of kstatus.
const (
	isCurrent    = "Current"
	isInProgress = "InProgress"
	hasFailed    = "Failed"
)

const syncPause = 2 * time.Second

// synced is what Flux has done to an object, and what it has seen afterwards.
type synced struct {
	Action  string
	Status  string
	Message string
	Object  object
}

func (s synced) phase() string { return s.Object.text("status", "phase") }

// application is the last one of a manifest.
type application struct {
	manifest, generation string
	drifted              bool
}

// repository applies its manifests with Flux's library, and checks each result.
type repository struct {
	deployed
	manifests manifests
	applied   map[string]application
	seen      map[string]synced
	syncs     int
	truthful  bool // whether kstatus must be right about operations, which the last release gives no conditions by default
}

// until applies the manifests again and again until the check passes. As Flux does, it retries an apply that has failed.
func (r *repository) until(what string, limit time.Duration, check func() error) error {
	return suite.Poll(what, limit, syncPause, func() error {
		if err := r.sync(); err != nil {
			return err
		}
		if err := r.checkSync(); err != nil {
			return suite.Permanent{Err: err}
		}
		return check()
	})
}

// holds applies the manifests for a while, and fails as soon as the check does.
func (r *repository) holds(what string, length time.Duration, check func() error) error {
	end := time.Now().Add(length)
	return r.until(what, length+time.Minute, func() error {
		if err := check(); err != nil {
			return suite.Permanent{Err: err}
		}
		if time.Now().Before(end) {
			return errors.New("the time is not over")
		}
		return nil
	})
}

func (r *repository) sync() error {
	out, err := r.command(context.Background(), r.manifests.json(), "flux")
	if err != nil {
		return err
	}
	r.syncs++
	r.seen = nil
	return json.Unmarshal([]byte(out), &r.seen)
}

// checkSync fails if an unchanged manifest has changed its object, or if kstatus contradicts an object's phase.
func (r *repository) checkSync() error {
	var wrong []error
	for name, s := range r.seen {
		manifest := fmt.Sprint(r.manifests[name])
		recreated := s.Action == "created" && strings.HasPrefix(name, "KvorumOperation/")
		last := r.applied[name]
		now := application{manifest, fmt.Sprint(s.Object.at("metadata", "generation")), last.manifest == manifest && s.Action != "unchanged" && !recreated}
		// Flux also sees a drift if the operator writes an annotation of its own between Flux's read and its dry run. That changes no spec, and happens once.
		if now.drifted && (last.drifted || s.Action != "configured" || now.generation != last.generation) {
			wrong = append(wrong, fmt.Errorf("the sync has %s %s, although its manifest is the same", s.Action, name))
		}
		r.applied[name] = now
		if strings.HasPrefix(name, "KvorumCluster/"+waitingPrefix) && s.Status == isCurrent {
			wrong = append(wrong, fmt.Errorf("%s is Current for kstatus, although no node takes its pods", name))
		}
	}
	if r.truthful {
		wrong = append(wrong, r.agreesWithPhases())
	}
	return errors.Join(wrong...)
}

func (r *repository) agreesWithPhases() error {
	var wrong []error
	for name, s := range r.seen {
		want := isInProgress
		switch kind, phase := s.Object.text("kind"), s.phase(); {
		case kind == "KvorumBackupSchedule" && strings.Contains(name, "/"+waitingPrefix):
			// It cannot take its first backup.
		case kind != "KvorumOperation" && kind != "KvorumBackup":
			continue
		case phase == "Succeeded" || phase == "Verified":
			want = isCurrent
		case phase == "Failed" || phase == "Rejected":
			want = hasFailed
		}
		if s.Status != want {
			wrong = append(wrong, fmt.Errorf("%s is %s for kstatus instead of %s, with the status %v", name, s.Status, want, s.Object.at("status")))
		}
	}
	return errors.Join(wrong...)
}

// has returns a check that kstatus gives this result for each object.
func (r *repository) has(status string, names ...string) func() error {
	return func() error {
		for _, name := range names {
			if s := r.seen[name]; s.Status != status {
				return fmt.Errorf("%s is %q instead of %s: %s", name, s.Status, status, s.Message)
			}
		}
		return nil
	}
}

// inPhase returns a check that each object has this phase.
func (r *repository) inPhase(phase string, names ...string) func() error {
	return func() error {
		for _, name := range names {
			if s := r.seen[name]; s.phase() != phase {
				return fmt.Errorf("%s has the phase %q instead of %s: %s", name, s.phase(), phase, s.Object.text("status", "message"))
			}
		}
		return nil
	}
}

// all returns a check that passes if each of these does.
func all(checks ...func() error) func() error {
	return func() error { return suite.InOrder(checks...) }
}
