package main

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"time"
)

func selected(t *testing.T, args ...string) selection {
	t.Helper()
	s, err := parse(args)
	if err != nil {
		t.Fatal(err)
	}
	chosen, err := s.choose(func() (change, error) { return change{}, nil })
	if err != nil {
		t.Fatal(err)
	}
	return chosen
}

func TestCIRunsEveryStepToItsEndOnAnyMachine(t *testing.T) {
	for _, args := range [][]string{{"--ci", "full"}, {"--ci", "all"}} {
		chosen := selected(t, args...)
		for _, name := range []string{"mvnw-test", "java-integration", "java-exhaustive", "real-node", "histories", "space", "hostile", "differential-3", "etcd-tests"} {
			if !chosen.has(name) {
				t.Errorf("%s does not run %s", args, name)
			}
		}
		for _, cores := range []float64{0, 1, 2, 16} {
			s := newSchedule(chosen.steps, cores)
			for started := s.next(); len(started) > 0; started = s.next() {
				for _, j := range started {
					s.finish(j, outcome{})
				}
			}
			if s.count(passed) != len(chosen.suitesOf) {
				t.Errorf("%s on %g cores ran %d of %d steps", args, cores, s.count(passed), len(chosen.suitesOf))
			}
		}
	}
}

func TestNoStepOfTheFullRunDependsOnIdleCores(t *testing.T) {
	for _, s := range selected(t, fullRun).steps {
		if s.background() {
			t.Errorf("%s would starve", s.name)
		}
	}
}

func TestASuiteBringsWhatItNeedsAndNothingElse(t *testing.T) {
	chosen := selected(t, "hostile")
	if !chosen.has("hostile") || !chosen.has("package") || chosen.has("etcd") || chosen.has("mvnw-test") {
		t.Errorf("hostile selects %v", chosen.suitesOf)
	}
}

func TestASuiteThatCannotRunIsNamedUnlessItIsExcluded(t *testing.T) {
	withoutRoot := func(probe string) bool { return probe != root.probe }
	lacks := selected(t, "--ci", "full").lacks(withoutRoot)
	if len(lacks) != 1 || !strings.HasSuffix(lacks[0].String(), "--skip debian,docker,histories,k8s,k8s-undo,planted,pod-dns,scenarios-1,scenarios-2,scenarios-3,scenarios-4,scenarios-5,scenarios-6,space,startup,timer") {
		t.Fatalf("without root the run lacks %s", lacks)
	}
	chosen := selected(t, "--ci", "full", "--skip", "debian,docker,histories,k8s", "--skip=space,startup,timer")
	if lacks := chosen.lacks(withoutRoot); lacks != nil || len(chosen.excluded) != 16 {
		t.Errorf("with %s excluded the run lacks %s", chosen.excluded, lacks)
	}
}

func TestAStepWithoutNodesRequiresWhatBuildsTheProgramsOfKubernetes(t *testing.T) {
	for _, missing := range []requirement{jq, seccomp} {
		lacks := selected(t, "--ci", "--steps", "chart").lacks(func(probe string) bool { return probe != missing.probe })
		if len(lacks) != 1 {
			t.Errorf("without %s the step lacks %s", missing.what, lacks)
		}
	}
}

func TestAMistypedOrEmptySelectionIsAnError(t *testing.T) {
	p := newPlan(settings{})
	for _, c := range [][2][]string{{{"hostil"}, nil}, {{"hostile"}, {"k9s"}}, {{"hostile"}, {""}}, {{"hostile"}, {"reliability"}}} {
		if _, err := p.choose(c[0], c[1]); err == nil {
			t.Errorf("%q without %q is accepted", c[0], c[1])
		}
	}
}

func TestTheListDescribesEachSuiteAndSaysWhetherItNeedsRoot(t *testing.T) {
	withoutRoot := func(probe string) bool { return probe != root.probe }
	var out strings.Builder
	list(&out, newPlan(settings{}))
	rows := map[string][]string{}
	for line := range strings.Lines(out.String()) {
		fields := strings.Fields(line)
		rows[fields[0]] = fields[1:]
	}
	for _, s := range newPlan(settings{}).suites {
		needsRoot := "no"
		if selected(t, s.name).lacks(withoutRoot) != nil {
			needsRoot = "yes"
		}
		if row := rows[s.name]; len(row) < 3 || row[0] != s.lane || row[1] != needsRoot {
			t.Errorf("the row of %s is %q; it should have the lane %s, %q for root, and a description", s.name, row, s.lane, needsRoot)
		}
	}
}

func TestTheWorkflowRunsEveryLaneWithinItsTimeout(t *testing.T) {
	workflow, err := os.ReadFile("../../../.github/workflows/ci.yml")
	if err != nil {
		t.Fatal(err)
	}
	if matrix := "lane: [" + strings.Join(fullLanes, ", ") + "]"; !strings.Contains(string(workflow), matrix) {
		t.Errorf("the workflow has no %q", matrix)
	}
	for job, lanes := range map[string][]string{"lane": fullLanes, "arm64": {""}, "native": {""}} {
		found := regexp.MustCompile(`(?s)\n  ` + job + `:.*?timeout-minutes: (\d+).*?\.ci/run --logs \S+ ([^\n]+)`).FindStringSubmatch(string(workflow))
		if found == nil {
			t.Fatalf("the job %s has no timeout, or does not call .ci/run", job)
		}
		timeout, _ := time.ParseDuration(found[1] + "m")
		for _, lane := range lanes {
			names := strings.ReplaceAll(found[2], "${{ matrix.lane }}", lane)
			estimate := selected(t, strings.Fields("--ci "+names)...).estimate()
			t.Logf("%s: %s of %s", names, estimate, timeout)
			if estimate > timeout {
				t.Errorf("%s exceeds its timeout; move a suite to another lane", names)
			}
		}
	}
}

func TestAStepIsLeftOutOnlyIfAnotherOneRunsItsTests(t *testing.T) {
	if both := selected(t, "migration", "mixed"); both.has("conversion") || !both.has("mixed-conversions") {
		t.Errorf("the two suites select %v", both.suitesOf)
	}
	if !selected(t, "migration").has("conversion") || !selected(t, "full", "--skip", "mixed").has("conversion") {
		t.Error("without the suite mixed, no step tests the conversion")
	}
}

func TestEveryJavaTestThatNeedsRootMaySkipWithoutIt(t *testing.T) {
	for file := range strings.FieldsSeq(mustGit(t, "../../..", "grep", "-lE", `named = "user.name", matches = "root"`, "--", "*.java")) {
		if class := strings.TrimSuffix(path.Base(file), ".java"); !regexp.MustCompile(rootOnlyTests).MatchString("." + class) {
			t.Errorf("%s needs root; add it to rootOnlyTests", class)
		}
	}
}
