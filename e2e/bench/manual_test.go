//go:build linux

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/bench/report"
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
		unmatched += strings.Count(string(content), "<!-- bench") - len(report.Blocks(string(content)))
	}
	for _, line := range lines {
		o, err := options{server: "jvm", native: "native", scale: 1}.forBlocks(blocks[line])
		if err == nil {
			_, err = o.parse(strings.Fields(line))
		}
		if err != nil {
			t.Errorf("%s: %v", line, err)
		}
		for _, block := range blocks[line] {
			if block.page == readme && (!block.Headline || o.rounds < 3 || regexp.MustCompile(`\(\d+\.\d\d+\)`).MatchString(block.Text)) {
				t.Errorf("%s: a table of the README needs at least three rounds, and ratios with one decimal", line)
			}
		}
	}
	if unmatched != 0 {
		t.Errorf("%d comments are not directly above a table or a chart", unmatched)
	}
}

func TestATableIsWrittenOnlyWhenAllItsCommandsAreMeasured(t *testing.T) {
	const table = "<!-- bench: one; two -->\n| Measure | JVM |\n|---|---:|\n| one | old |\n| two | old |\n"
	block := placedBlock{report.Blocks(table)[0], filepath.Join(t.TempDir(), "page.md")}
	if err := os.WriteFile(block.page, []byte(table), 0o644); err != nil {
		t.Fatal(err)
	}
	measured := map[string]report.Results{}
	for i, want := range []string{table, strings.ReplaceAll(table, "old", "7")} {
		var results report.Results
		results.Add(report.Kvorum, block.Commands()[i], 7)
		measured[block.Commands()[i]] = results
		err := block.write(measured, false)
		if got, _ := os.ReadFile(block.page); err != nil || string(got) != want {
			t.Errorf("after %d commands: %v\n%s", i+1, err, got)
		}
	}
}

func TestAHeadlineTableNeedsThreeRoundsAndHasOneDecimal(t *testing.T) {
	const table = "<!-- bench: one -->\n| Measure | etcd | JVM | Native |\n|---|---:|---:|---:|\n| Start, s | a | b | c |\n"
	block := placedBlock{report.Blocks(table)[0], filepath.Join(t.TempDir(), "page.md")}
	block.Headline = true
	if err := os.WriteFile(block.page, []byte(table), 0o644); err != nil {
		t.Fatal(err)
	}
	var results report.Results
	for i, want := range []string{table, table, strings.Replace(table, "a | b | c", "100 | 157 (1.6) | 4 (< 0.1)", 1)} {
		for server, value := range map[string]float64{report.Etcd: 100, report.Kvorum: 157, report.Native: 4} {
			results.Add(server, "Start, s", value)
		}
		measured := map[string]report.Results{"one": results}
		if err := block.write(measured, true); err != nil {
			t.Errorf("a trial of %d rounds: %v", i+1, err)
		}
		err := block.write(measured, false)
		if got, _ := os.ReadFile(block.page); (err != nil) != (want == table) || string(got) != want {
			t.Errorf("after %d rounds: %v\n%s", i+1, err, got)
		}
	}
}

func TestOnlyACompleteMeasurementIsResumed(t *testing.T) {
	for _, run := range []struct{ trial, fails bool }{{}, {trial: true}, {fails: true}} {
		o := options{out: t.TempDir(), alone: true, trial: run.trial}
		o.run(t.Context(), func(s *measure.Session) {
			s.Results.Add(report.Kvorum, "Start, s", 7)
			measure.Require(!run.fails, "the member has exited")
		}, nil)
		if results, ok := savedResults(o.out); ok == (run.trial || run.fails) || len(results.Rows) != 1 {
			t.Errorf("%+v is resumed: %v, with %d rows", run, ok, len(results.Rows))
		}
	}
}
