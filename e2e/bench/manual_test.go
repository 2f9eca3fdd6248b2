//go:build linux

package main

import (
	"os"
	"strings"
	"testing"
)

func TestEveryCommentOfTheManualHasAValidCommandAndATable(t *testing.T) {
	t.Chdir("..")
	lines, blocks, err := readBlocks("")
	if err != nil || len(lines) == 0 {
		t.Fatalf("there are %d commands: %v", len(lines), err)
	}
	unmatched := 0
	for _, page := range pages {
		content, _ := os.ReadFile(page)
		unmatched += strings.Count(string(content), "<!-- bench")
	}
	for _, line := range lines {
		unmatched -= len(blocks[line])
		o, err := options{server: "jvm", native: "native", scale: 1}.forBlocks(blocks[line])
		if err == nil {
			_, err = o.parse(strings.Fields(line))
		}
		if err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
	if unmatched != 0 {
		t.Errorf("%d comments are not directly above a table or a chart", unmatched)
	}
}
