package main

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// newCheckout returns a repository with one commit, which ignores the journal.
func newCheckout(t *testing.T) (root, commit string) {
	root = t.TempDir()
	target := filepath.Join(root, "e2e/target")
	if err := os.MkdirAll(target, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(target, ".gitignore"), []byte("*"), 0o644); err != nil {
		t.Fatal(err)
	}
	return root, commitFile(t, root, "first")
}

func mustOpen(t *testing.T, root string, s settings) journal {
	t.Helper()
	j, err := openJournal(root, s)
	if err != nil {
		t.Fatal(err)
	}
	return j
}

func TestAResumedRunHasOnlyWhatHasNotPassedAndNamesEachCommit(t *testing.T) {
	root, first := newCheckout(t)
	run := func(s settings, steps ...step) bool {
		s.journaled, s.logs = true, t.TempDir()
		p := plan{preparations: steps}.withLimits(s)
		return runSelection(selection{steps: p.preparations}, environment{settings: s}, mustOpen(t, root, s), &strings.Builder{})
	}
	if run(settings{}, step{name: "package", run: "true"}, step{name: "chart", run: "true"}, step{name: "hostile", run: "false"}) {
		t.Fatal("the first run has passed")
	}
	second := commitFile(t, root, "second")
	run(settings{resume: true}, step{name: "soak", run: "true"})

	j := mustOpen(t, root, settings{resume: true})
	rest, err := j.remaining(newPlan(settings{}), selected(t, "--steps", "chart,hostile,soak"))
	if got := names(newSchedule(rest.steps, 1).jobs); err != nil || got != "package go-programs hostile" {
		t.Errorf("the rest is %q, %v", got, err)
	}
	var out strings.Builder
	j.print(&out)
	if out.String() != "commit: "+second+"\nresumed: chart passed on the EARLIER commit "+first+"\nresumed: soak passed on this commit\n" {
		t.Errorf("the report is:\n%s", &out)
	}
}

func TestAResumedRunRepeatsTheTestsOfLaterChanges(t *testing.T) {
	root, first := newCheckout(t)
	j := mustOpen(t, root, settings{})
	if err := errors.Join(j.record("mvnw-test"), j.record("soak")); err != nil {
		t.Fatal(err)
	}
	writeFile(t, root, "mvnw")
	j = mustOpen(t, root, settings{resume: true})
	if !maps.Equal(j.resumed, map[string]string{"soak": first}) {
		t.Errorf("the run resumes %v", j.resumed)
	}
}

func TestResultsOfOtherCodeAreNotResumed(t *testing.T) {
	root, first := newCheckout(t)
	record := func(j journal, step string) {
		if err := j.record(step); err != nil {
			t.Fatal(err)
		}
	}
	j := mustOpen(t, root, settings{})
	record(j, "kept")
	record(mustOpen(t, root, settings{long: true}), "long")
	record(mustOpen(t, root, settings{program: "/native"}), "native")
	writeFile(t, root, "second")
	record(j, "edited-meanwhile")
	record(mustOpen(t, root, settings{}), "uncommitted")
	commitFile(t, root, "second")
	record(j, "committed-meanwhile")
	record(mustOpen(t, root, settings{}), "other-branch")
	mustGit(t, root, "checkout", "-q", first)
	if resumed := mustOpen(t, root, settings{resume: true}).resumed; !maps.Equal(resumed, map[string]string{"kept": first}) {
		t.Errorf("the run resumes %v", resumed)
	}
}
