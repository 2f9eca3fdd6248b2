package main

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func todaysManual(t *testing.T) map[string]string {
	pages, err := (&world{kube: &kube{}, root: "../../.."}).manualOf("")
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

func TestTheManualHasTheExamplesThatTheScenarioNames(t *testing.T) {
	examples, err := examplesOf(todaysManual(t))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{migrationBackup, transferTask, restartTask, laptopCluster, nightlySchedule, webUser} {
		if examples[name] == nil {
			t.Errorf("the manual has no %s, but only %v", name, slices.Sorted(maps.Keys(examples)))
		}
	}
}

func TestEachAnnotationHasAMistake(t *testing.T) {
	var documented []string
	_, injection, _ := strings.Cut(todaysManual(t)["docs/operator/labels.md"], "## Injection")
	for _, row := range regexp.MustCompile("(?m)^\\| `kvorum.io/[^|]*\\| [^l]").FindAllString(injection, -1) {
		for _, name := range regexp.MustCompile(`kvorum.io/([a-z-]+)`).FindAllStringSubmatch(row, -1) {
			documented = append(documented, name[1])
		}
	}
	if tested := slices.Sorted(maps.Keys(mistakes)); !slices.Equal(tested, slices.Sorted(slices.Values(documented))) {
		t.Errorf("inject-harmless has mistakes for %v, but the manual has the annotations %v", tested, documented)
	}
}
