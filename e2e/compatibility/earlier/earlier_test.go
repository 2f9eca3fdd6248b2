// Package earlier runs the command tests of the two previous releases, from Git, against this build.
// Only the differences in differences_test.go pass. Each part of a release goes through three rounds:
//
//  1. All its tests run as they were. Exactly those that the differences name must fail.
//  2. Those tests run with the edits of the differences, and must pass to their end.
//  3. If several differences name a test, it must fail without the edits of any one of them.
package earlier

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"

	"kvorum.io/e2e/harness/project"
)

var server = flag.String("server", "", "bin/kvorum of the JVM distribution that ./mvnw package has built in this checkout")

var releases = []string{project.LastRelease, project.EarlierRelease}

// The paths in Git from which the parts come.
const (
	serverTests = "store/server/src/test"
	toolsTests  = "store/tools/src/test"
	agentTests  = "store/agent/src/test"
	pluginTests = "operator/plugin/src/test"
	scriptTests = "e2e/compatibility/clients/commands.sh"
)

// A part is a set of tests that run together.
type part struct {
	name, path string
	// fewest is the number of tests that must run. It guards against a selection that no longer finds them.
	fewest int
	// run runs the tests in a copy of the path. If none are named, it runs all.
	run func(t *testing.T, sources string, tests []string) results
}

func parts(java javaBuild) []part {
	return []part{
		{"server", serverTests, 80, java.tests("store/server", `CommandRun|CommandDispatcher|UndoWorld|picocli|class (Backup|History|DumpLog)IT`)},
		{"tools", toolsTests, 110, java.tests("store/tools", `BackupWorld|picocli`)},
		{"agent", agentTests, 25, java.tests("store/agent", `picocli`)},
		{"plugin", pluginTests, 40, java.tests("operator/plugin", `.`)},
		{"script", scriptTests, 15, runScript},
	}
}

func TestCommandsBehaveAsInThePreviousReleases(t *testing.T) {
	if *server == "" {
		t.Fatal("give the built server with -server")
	}
	all := parts(findJavaBuild(t))
	for _, commit := range releases {
		for _, p := range all {
			t.Run(versionOf(t, commit)+"/"+p.name, func(t *testing.T) { p.check(t, commit) })
		}
	}
}

func (p part) check(t *testing.T, commit string) {
	version := versionOf(t, commit)
	accepted := slices.DeleteFunc(differences(), func(d difference) bool { return !d.covers(version, p.path) })
	runWith := func(applied []difference, tests []string) results {
		sources := extract(t, commit, p.path)
		for _, a := range adapters() {
			if a.covers(version, p.path) {
				applyEdits(t, sources, a.edits)
			}
		}
		for _, d := range applied {
			applyEdits(t, sources, d.edits)
		}
		return p.run(t, sources, tests)
	}

	listed := testsOf(accepted)
	original := runWith(nil, nil)
	t.Logf("%d tests ran, and %d are listed as different", len(original), len(listed))
	if len(original) < p.fewest {
		t.Errorf("fewer than %d tests ran", p.fewest)
	}
	report(t, "as it was", original.mismatches(nil, listed))
	if len(listed) == 0 {
		return
	}

	report(t, "with the edits of its differences", runWith(accepted, listed).mismatches(listed, nil))

	for i, d := range accepted {
		others := slices.Delete(slices.Clone(accepted), i, i+1)
		shared := slices.DeleteFunc(testsOf(others), func(test string) bool { return !slices.Contains(d.tests, test) })
		if len(shared) > 0 {
			report(t, fmt.Sprintf("without the edits for %q", d.checklist+d.correction), runWith(others, shared).mismatches(nil, shared))
		}
	}
}

func testsOf(accepted []difference) []string {
	var tests []string
	for _, d := range accepted {
		tests = append(tests, d.tests...)
	}
	slices.Sort(tests)
	return slices.Compact(tests)
}

func report(t *testing.T, round string, mismatches []string) {
	t.Helper()
	for _, mismatch := range mismatches {
		t.Errorf("%s, %s", round, mismatch)
	}
}

// results has the failure of each test that ran, which is empty if it passed.
type results map[string]string

// mismatches describes each named test that did not run, and each result that is wrong. Only the tests in mustFail may fail.
func (r results) mismatches(mustPass, mustFail []string) []string {
	var found []string
	for _, test := range slices.Concat(mustPass, mustFail) {
		if _, ran := r[test]; !ran {
			found = append(found, test+" did not run; correct its name in differences_test.go")
		}
	}
	for _, test := range slices.Sorted(maps.Keys(r)) {
		failed, listed := r[test] != "", slices.Contains(mustFail, test)
		if failed && !listed {
			found = append(found, test+" fails; restore the behaviour, or document it and add it to differences_test.go:\n"+r[test])
		}
		if listed && !failed {
			found = append(found, test+" passes; remove it from its difference in differences_test.go")
		}
	}
	return found
}

func TestOnlyTheListedFailuresMatch(t *testing.T) {
	ran := results{"passes": "", "fails": "expected 1"}
	for name, c := range map[string]struct {
		mustPass, mustFail []string
		mismatches         int
	}{
		"a listed failure":           {[]string{"passes"}, []string{"fails"}, 0},
		"an unlisted failure":        {nil, nil, 1},
		"a listed test that passes":  {nil, []string{"fails", "passes"}, 1},
		"a listed test that is gone": {nil, []string{"fails", "gone"}, 1},
		"an edited test that fails":  {[]string{"fails"}, nil, 1},
		"an edited test is skipped":  {[]string{"gone"}, []string{"fails"}, 1},
	} {
		if found := ran.mismatches(c.mustPass, c.mustFail); len(found) != c.mismatches {
			t.Errorf("%s gives %q", name, found)
		}
	}
}
