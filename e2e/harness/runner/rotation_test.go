package main

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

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

func TestEveryStepIsEitherInTheFixedPartOrInTheRotation(t *testing.T) {
	scheduled := fixedPart()
	for _, turn := range rotation() {
		scheduled = append(scheduled, turn.step)
	}
	for _, name := range newPlan(settings{}).stepsOf(slices.Concat(javaLanes, endToEndLanes)...) {
		if i := slices.Index(scheduled, name); i >= 0 {
			scheduled = slices.Delete(scheduled, i, i+1)
		} else {
			t.Errorf("the step %s belongs to no schedule; add it to rotation.go", name)
		}
	}
	if len(scheduled) > 0 {
		t.Errorf("rotation.go has %s twice, or the plan has no such step", scheduled)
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

func TestEveryTurnWatchesFilesThatExist(t *testing.T) {
	files := trackedFiles(t)
	for _, turn := range rotation() {
		if !slices.ContainsFunc(files, regexp.MustCompile(turn.paths).MatchString) {
			t.Errorf("no file matches the paths of %s", turn.step)
		}
	}
}

func TestEveryStepHasItsTurnWhateverChanges(t *testing.T) {
	for _, paths := range [][]string{nil, {"pom.xml"}, {"crds/x.yaml", "store/raft/src/main/X.java"}} {
		ran := map[string]bool{}
		for commit := range len(rotation()) {
			s := fillSlot(rotation(), change{number: 4000 + commit, paths: paths}, 10*time.Minute)
			for _, name := range s.chosen {
				ran[name] = true
			}
			if s.cost < 9*time.Minute || s.cost > 15*time.Minute {
				t.Errorf("the slot %s takes %s", s.chosen, s.cost)
			}
			if listed := len(s.chosen) + len(s.laterConcerned) + len(s.laterOthers); listed != len(rotation()) {
				t.Errorf("the slot accounts for %d of %d steps", listed, len(rotation()))
			}
		}
		if len(ran) != len(rotation()) {
			t.Errorf("while %s change, only %d of %d steps run", paths, len(ran), len(rotation()))
		}
	}
}

func TestAChangeRunsTheStepThatItConcernsOnEveryCommit(t *testing.T) {
	for step, changes := range map[string][][]string{
		"native-analysis": {{"pom.xml"}, {"crds/x.yaml", "store/core/pom.xml"}, {"store/native/src/main/resources/application.properties"}},
		"soak":            {{"e2e/reliability/soak/soak_test.go"}},
	} {
		for _, paths := range changes {
			for commit := range len(rotation()) {
				if s := fillSlot(rotation(), change{number: commit, paths: paths}, time.Minute); !slices.Contains(s.chosen, step) {
					t.Fatalf("a change of %s runs only %s", paths, s.chosen)
				}
			}
		}
	}
}

func TestTheReportHasTheSeedAndACommandForWhatIsLeft(t *testing.T) {
	chosen := selected(t, "--ci")
	var out strings.Builder
	printChoice(&out, chosen, 4711)
	_, command, found := strings.Cut(out.String(), "left for later: .ci/run ")
	if !found || !strings.HasPrefix(out.String(), "seed: 4711 ") {
		t.Fatalf("the report is:\n%s", &out)
	}
	rest := selected(t, strings.Fields("--ci "+command)...)
	for _, turn := range rotation() {
		if chosen.has(turn.step) == rest.has(turn.step) {
			t.Errorf("%s runs twice or never", turn.step)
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
