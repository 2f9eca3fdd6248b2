package main

import (
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// The report repeats this much of the end of a failed step's output.
const (
	linesRepeated = 60
	longestLine   = 400
	// A reader may see only the end of a long report, so the lines that name a step's failures stand there again.
	failuresRepeated = 3
)

// failedTestLine matches a line of Surefire's list of failures and errors, or the result of a failed Go test.
var failedTestLine = regexp.MustCompile(`(?m)^(\[ERROR\] {3}[A-Z]| *--- FAIL: ).*$`)

// namedFailures returns the first lines of a step's output that say what has failed.
func namedFailures(output string) []string {
	return append(failedTestLine.FindAllString(output, failuresRepeated), failureLine.FindAllString(output, failuresRepeated)...)
}

func clock(d time.Duration) string {
	seconds := int(d.Round(time.Second).Seconds())
	return fmt.Sprintf("%02d:%02d", seconds/60, seconds%60)
}

func wholeLines(text string) string {
	if text == "" || strings.HasSuffix(text, "\n") {
		return text
	}
	return text + "\n"
}

func shortened(line string) string {
	if len(line) <= longestLine {
		return line
	}
	return strings.ToValidUTF8(line[:longestLine], "") + " ..."
}

func verdict(j *job) string {
	switch {
	case j.state == waiting:
		return "TIMED OUT, and is retried once"
	case j.state == passed && j.retried != nil:
		return "ok after a RETRY"
	case j.state == passed:
		return "ok"
	case j.state == notRun:
		return "NOT RUN: " + j.reason
	default:
		return "FAILED: " + j.reason
	}
}

// report prints the failures, the time of each step, the retries and the exclusions. It reports whether every step has passed.
func report(out io.Writer, s *schedule, excluded []string, took time.Duration) bool {
	for _, j := range s.jobs {
		if j.state == failed {
			fmt.Fprintf(out, "\n=== the end of the output of %s\n", j.name)
			lines := strings.Split(strings.TrimRight(j.output, "\n"), "\n")
			for _, line := range lines[max(0, len(lines)-linesRepeated):] {
				fmt.Fprintln(out, shortened(line))
			}
		}
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nstep\tstart\ttime\tCPU\tresult")
	for _, j := range slices.SortedStableFunc(slices.Values(s.jobs), func(a, b *job) int { return cmp.Compare(a.began, b.began) }) {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", j.name, clock(j.began), clock(j.took), clock(j.cpu), verdict(j))
	}
	_ = table.Flush()
	retries := 0
	for _, j := range s.jobs {
		if j.state == failed {
			for _, line := range namedFailures(j.output) {
				fmt.Fprintf(out, "failed in %s: %s\n", j.name, shortened(line))
			}
		}
		for _, timeout := range j.retried {
			retries++
			fmt.Fprintf(out, "retried in %s: %s\n", j.name, shortened(timeout))
		}
	}
	if len(excluded) > 0 {
		fmt.Fprintf(out, "excluded by the caller: %s\n", strings.Join(excluded, ", "))
	}
	good := s.count(passed)
	fmt.Fprintf(out, "%d passed, %d failed, %d retried, in %s\n", good, len(s.jobs)-good, retries, clock(took))
	return good == len(s.jobs)
}

// printChoice prints what is needed to repeat the run, and what it does not cover.
func printChoice(out io.Writer, chosen selection, seed uint64) {
	fmt.Fprintf(out, "seed: %d (SEED=%[1]d repeats the random suites)\n", seed)
	if chosen.base != "" {
		fmt.Fprintf(out, "chosen for the changes since %s, with an estimated %s on two slow cores\n", chosen.base, clock(chosen.estimate()))
	}
	if chosen.leftAffected != nil {
		fmt.Fprintf(out, "left to the full run, although the changes affect them: .ci/run --steps %s\n", strings.Join(chosen.leftAffected, ","))
	}
	if chosen.leftOthers != nil {
		fmt.Fprintf(out, "left to the full run: .ci/run --steps %s\n", strings.Join(chosen.leftOthers, ","))
	}
}

func list(out io.Writer, p plan) {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "suite\tlane\tneeds root\twhat it proves")
	byLane := func(s suite) int {
		return slices.Index(allLanes, s.lane)
	}
	for _, s := range slices.SortedStableFunc(slices.Values(p.suites), func(a, b suite) int { return byLane(a) - byLane(b) }) {
		needsRoot, proves := "no", s.proves
		if s.needsRoot() {
			needsRoot = "yes"
		}
		if whole, isPart := p.wholes[shardSuffix.ReplaceAllString(s.name, "")]; isPart {
			proves += " (also part of " + whole + ")"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", s.name, s.lane, needsRoot, proves)
	}
	_ = table.Flush()
}
