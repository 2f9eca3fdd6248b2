package main

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kvorum.io/e2e/kubernetes/operator/groups"
)

func trackedFiles(t *testing.T) []string {
	return strings.Split(mustGit(t, "../../..", "ls-files"), "\n")
}

// commandsOf returns the commands of all steps, each on its own lines.
func commandsOf(p plan) string {
	var all strings.Builder
	for _, s := range p.suites {
		for _, own := range s.steps {
			all.WriteString(own.run + "\n")
		}
	}
	return all.String()
}

func allRows() []row { return append(requiredRows(), furtherRows()...) }

func chosenFor(t *testing.T, paths ...string) selection {
	t.Helper()
	chosen, err := newPlan(settings{ci: true}).chooseForChange(change{paths: paths, base: "main"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return chosen
}

func TestEveryStepIsInARowAndHasAnEstimate(t *testing.T) {
	p := newPlan(settings{})
	inRows := p.stepsFor(allRows(), trackedFiles(t))
	for _, name := range p.stepsOf(fullLanes...) {
		if !slices.Contains(inRows, name) {
			t.Errorf("no change runs the step %s; add it to paths.go", name)
		}
		for _, needed := range selected(t, "--steps", name).steps {
			if estimates()[needed.name] == 0 {
				t.Errorf("the step %s has no time; add it to estimates.go", needed.name)
			}
		}
	}
}

func TestEveryTrackedFileIsInARow(t *testing.T) {
	if files := unlisted(trackedFiles(t)); len(files) > 0 {
		t.Errorf("add these files to a row of paths.go: %s", files)
	}
}

func TestEveryGroupOfScenariosHasAStep(t *testing.T) {
	for _, g := range groups.All() {
		if !regexp.MustCompile(`-group ` + g.Name + `\s`).MatchString(commandsOf(newPlan(settings{}))) {
			t.Errorf("no step runs the group %s", g.Name)
		}
	}
}

func TestEveryGoTestAndProgramHasAStep(t *testing.T) {
	commands := commandsOf(newPlan(settings{long: true}))
	// Scripts of the plan run these packages, or they are tools.
	exempt := regexp.MustCompile(`^[^/]+/(roll|backup|clients/(clientv3|discovery)|app|(peers|k8s)/.*)$`)
	for _, file := range trackedFiles(t) {
		dir, inE2E := strings.CutPrefix(path.Dir(file), "e2e/")
		if !inE2E || exempt.MatchString(dir) {
			continue
		}
		top := regexp.MustCompile(`^(bench|[^/]+/[^/]+)`).FindString(dir)
		names := ` \./(` + dir + `|` + top + `/\.\.\.)\s`
		if strings.HasSuffix(file, "_test.go") && !regexp.MustCompile(`go test .*-v\b.*`+names).MatchString(commands) ||
			path.Base(file) == "main.go" && !regexp.MustCompile(names).MatchString(commands) {
			t.Errorf("no step runs %s, or it runs without -v and could skip unseen", file)
		}
	}
}

func TestEveryRowNamesFilesAndTestsThatExist(t *testing.T) {
	p, files := newPlan(settings{}), trackedFiles(t)
	for _, r := range allRows() {
		for pattern := range strings.FieldsSeq(r.paths) {
			if !slices.ContainsFunc(files, pathPattern(pattern).MatchString) {
				t.Errorf("no file matches %s", pattern)
			}
		}
		for name := range strings.FieldsSeq(r.tests) {
			if p.stepsFor([]row{{"*", name}}, files) == nil {
				t.Errorf("there is no step or suite %s", name)
			}
		}
	}
}

func TestAChangeOfEveryFileFitsTheLimitWithTheMainSuites(t *testing.T) {
	chosen := chosenFor(t, trackedFiles(t)...)
	if chosen.estimate() > changeLimit {
		t.Errorf("the required rows take %s", chosen.estimate())
	}
	for _, name := range []string{"mvnw-test", "java-simulations", "java-integration", "java-store-processes", "java-operator-processes", "apiserver",
		"differential-3", "upgrade-from-" + lastRelease, "real-node"} {
		if !chosen.has(name) {
			t.Errorf("no time is left for %s", name)
		}
	}
}

func TestAChangeRunsItsOwnTestsAndNoOthers(t *testing.T) {
	for _, c := range []struct{ path, runs, leaves string }{
		{"pom.xml", "native-analysis apiserver clientv3 differential-3", "soak"},
		{"store/raft/pom.xml", "clientv3 hostile upgrade-from-" + lastRelease, "soak"},
		{"operator/console/x.mjs", "lint-js", "soak"},
		{"in-no-row/file", "harness", "package"},
		{"store/raft/src/main/java/RaftLoop.java", "java-exhaustive java-integration java-store-processes histories", "real-node"},
		{"operator/core/src/main/java/Guards.java", "java-exhaustive java-operator-processes real-node", "histories"},
		{"e2e/reliability/soak/soak_test.go", "soak", "java-integration"},
		{"store/tools/src/main/java/io/kvorum/server/undo/Planner.java", "k8s-undo commands manual", "real-node"},
		{"e2e/kubernetes/undo/undo_test.go", "k8s-undo", "java-integration"},
		{"CHANGELOG.md", everyChange, "package"},
	} {
		chosen := chosenFor(t, c.path)
		for name := range strings.FieldsSeq(c.runs) {
			if !chosen.has(name) {
				t.Errorf("a change of %s does not run %s", c.path, name)
			}
		}
		if chosen.has(c.leaves) {
			t.Errorf("a change of %s runs %s", c.path, c.leaves)
		}
	}
}

func TestTheReportHasTheSeedAndCommandsForWhatIsLeft(t *testing.T) {
	chosen := chosenFor(t, "crds/new.yaml")
	var out strings.Builder
	printChoice(&out, chosen, 4711)
	commands := regexp.MustCompile(`--steps \S+`).FindAllString(out.String(), -1)
	if len(commands) != 2 || !strings.HasPrefix(out.String(), "seed: 4711 ") {
		t.Fatalf("the report is:\n%s", &out)
	}
	full, rest := selected(t, fullRun), selected(t, strings.Fields(strings.Join(commands, " "))...)
	for _, name := range newPlan(settings{}).stepsOf(fullLanes...) {
		if full.has(name) && chosen.has(name) == rest.has(name) {
			t.Errorf("%s runs twice or never", name)
		}
	}
}

func TestTheScheduledWorkflowRunsEveryStep(t *testing.T) {
	workflow, err := os.ReadFile("../../../.github/workflows/scheduled.yml")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"cron:", "e2e/ci --long --list-steps", `--long --steps "$STEP"`} {
		if !strings.Contains(string(workflow), text) {
			t.Errorf("the workflow has no %q", text)
		}
	}
	for _, s := range newPlan(settings{long: true}).suites {
		for _, own := range s.steps {
			if !selected(t, "--ci", "--long", "--steps", own.name).has(own.name) {
				t.Errorf("the workflow cannot run %s", own.name)
			}
		}
	}
}

func TestOnlyOneStepHasKubernetesNodesAtATime(t *testing.T) {
	s := newSchedule([]step{{name: "a", cores: 1, nodes: true}, {name: "b", cores: 1, nodes: true}, {name: "c", cores: 1}}, 16)
	s.next()
	if s.job("a").state != running || s.job("b").state != waiting || s.job("c").state != running {
		t.Errorf("the steps %s run together", s.in([]string{"a", "b", "c"}, running))
	}
}

func TestTwoCoresRunTwoGroupsOfScenariosAtATime(t *testing.T) {
	s := newSchedule(scenarioGroups(settings{}), 2)
	if started := s.next(); len(started) != 2 || !strings.HasSuffix(started[0].run, " -isolated") {
		t.Errorf("the groups %q start together, the first with %q", names(started), started[0].run)
	}
}
