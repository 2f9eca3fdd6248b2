package main

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// The scenario "definitions" needs a node, so most changes of a CRD do not run it.
func TestEveryValidationRuleHasExamples(t *testing.T) {
	files, err := filepath.Glob("../../../crds/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var messages []string
	for _, file := range files {
		crd, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`(?m)^[ -]*message: "(.*)"$`).FindAllSubmatch(crd, -1) {
			messages = append(messages, string(match[1]))
		}
	}
	if err := rulesMatch(messages); err != nil {
		t.Error(err)
	}
}
