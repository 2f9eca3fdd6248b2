package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"kvorum.io/e2e/kubernetes/operator/groups"
)

// checkGroup fails unless the group can run on a fresh cluster.
func checkGroup(g groups.Group) error {
	stages, err := stagesOf(g)
	for i, lanes := range stages {
		for j, own := range lanes {
			beside := slices.Concat(slices.Delete(slices.Clone(lanes), j, j+1)...)
			for k, s := range own {
				err = errors.Join(err, checkPlace(s, slices.Concat(scenariosOf(stages[:i]), own[:k]), beside))
			}
		}
	}
	return err
}

func includes(name, part string) bool {
	return name == part || name == "install" && part == "install-operator"
}

func checkPlace(s scenario, before, beside []scenario) error {
	if s.alone && len(beside) > 0 {
		return fmt.Errorf("%s must run alone", s.name)
	}
	if s.needs != "" && !slices.ContainsFunc(before, func(o scenario) bool { return includes(o.name, s.needs) }) {
		return fmt.Errorf("%s needs %s before it", s.name, s.needs)
	}
	for _, other := range slices.Concat(before, beside) {
		if s.needs != "" && includes(other.removes, s.needs) {
			return fmt.Errorf("%s removes what %s needs", other.name, s.name)
		}
	}
	return nil
}

func TestEveryScenarioIsInAGroup(t *testing.T) {
	for _, s := range scenarios {
		// The group native does not count for other scenarios, because most machines cannot run it.
		if !slices.ContainsFunc(groups.All(), func(g groups.Group) bool {
			return (g.Name == "native") == isNative(s) && slices.Contains(slices.Concat(slices.Concat(g.Stages...)...), s.name)
		}) {
			t.Errorf("the scenario %s is in no group: add it to groups/groups.go", s.name)
		}
	}
}

func TestEveryGroupIsSelfContained(t *testing.T) {
	for i, g := range groups.All() {
		if err := checkGroup(g); err != nil {
			t.Errorf("group %s: %v", g.Name, err)
		}
		if slices.Index(groupNames(), g.Name) != i || g.Time <= 0 {
			t.Errorf("group %s needs a unique name and a time", g.Name)
		}
	}
}

func TestTheRunOfAllScenariosIsSelfContained(t *testing.T) {
	g, err := choice{nodes: defaultNodes}.asGroup()
	if err := errors.Join(err, checkGroup(g)); err != nil {
		t.Error(err)
	}
}

func TestFaultyGroupsAreRefused(t *testing.T) {
	for want, stages := range map[string][][][]string{
		"no scenario":           {{{"instal"}}},
		"drain needs -nodes 3":  {{{"install", "drain"}}},
		"scale needs install":   {{{"install"}, {"scale"}}},
		"schedule needs backup": {{{"install", "schedule", "backup"}}},
		"discovery removes":     {{{"install", "inject", "discovery", "inject-fail-open"}}},
		"must run alone":        {{{"install"}}, {{"scale"}, {"operator-upgraded"}}},
		"no second version":     {{{"install", "version", "native"}}},
	} {
		if err := wantError(fmt.Sprint(stages), checkGroup(groups.Group{Nodes: 1, Stages: stages}), want); err != nil {
			t.Error(err)
		}
	}
}

func TestAGroupRunsOnItsOwnNodes(t *testing.T) {
	for _, g := range groups.All() {
		if _, nodes, err := (choice{nodes: defaultNodes, group: g.Name}).plan(); err != nil || nodes != g.Nodes {
			t.Errorf("group %s gets %d nodes instead of %d: %v", g.Name, nodes, g.Nodes, err)
		}
	}
}

func TestAChosenScenarioThatDidNotRunFailsTheRun(t *testing.T) {
	r := &results{passed: []string{scenarios[0].name}}
	if r.summary(scenarios[:1]) != nil || r.summary(scenarios[:2]) == nil {
		t.Error("a run must pass exactly if all its scenarios have passed")
	}
}

func TestOnlyTheReadmeLoadsItsArchivesWhenItRuns(t *testing.T) {
	stages, _, err := choice{nodes: defaultNodes, short: true}.plan()
	if err != nil {
		t.Fatal(err)
	}
	if chosen := scenariosOf(stages); !isReadme(chosen[0]) || slices.Contains(archivesOf(chosen), "kvorum-store") {
		t.Errorf("each CI run must begin with the scenario readme, on a node without the README's images, but it has %v", archivesOf(chosen))
	}
}

func TestTheListSaysWhatEachScenarioShows(t *testing.T) {
	var out strings.Builder
	listScenarios(&out)
	for _, s := range scenarios {
		_, entry, _ := strings.Cut("\n"+out.String(), "\n"+s.name+" (")
		if lines := strings.Split(entry, "\n"); len(lines) < 2 || !strings.HasSuffix(lines[1], ".") {
			t.Errorf("-list has no sentence on the scenario %s: set its field shows", s.name)
		}
	}
}
