package main

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func names(jobs []*job) string {
	var all []string
	for _, j := range jobs {
		all = append(all, j.name)
	}
	return strings.Join(all, " ")
}

func (s *schedule) job(name string) *job {
	return s.jobs[slices.IndexFunc(s.jobs, func(j *job) bool { return j.name == name })]
}

func wantNext(t *testing.T, s *schedule, want string) {
	t.Helper()
	if got := names(s.next()); got != want {
		t.Fatalf("started %q, want %q", got, want)
	}
}

func TestStepsShareTheCoresAndBackgroundStepsRunBeside(t *testing.T) {
	s := newSchedule([]step{{name: "a", cores: 1.2}, {name: "whole", cores: 3}, {name: "b", cores: 0.8}, {name: "x"}, {name: "y"}, {name: "z"}}, 2)
	wantNext(t, s, "a b x y")
	s.finish(s.job("a"), outcome{})
	s.finish(s.job("x"), outcome{})
	wantNext(t, s, "z")
	s.finish(s.job("b"), outcome{})
	wantNext(t, s, "whole")
}

func TestAFailureStopsOnlyTheStepsThatNeedIt(t *testing.T) {
	s := newSchedule([]step{{name: "indirect", needs: []string{"direct"}}, {name: "direct", needs: []string{"build"}}, {name: "build"},
		{name: "later", after: []string{"build", "unselected"}}}, 2)
	wantNext(t, s, "build")
	s.finish(s.job("build"), outcome{err: "exit status 1"})
	wantNext(t, s, "later")
	s.finish(s.job("later"), outcome{})
	var out strings.Builder
	if report(&out, s, nil, time.Minute) {
		t.Error("the run has passed")
	}
	for _, want := range []string{"NOT RUN: it needs build", "NOT RUN: it needs direct", "1 passed, 3 failed"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the report lacks %q:\n%s", want, &out)
		}
	}
}

func TestTheReportNamesAFailureThatIsFarFromTheEndOfTheOutput(t *testing.T) {
	s := newSchedule([]step{{name: "checks"}}, 2)
	wantNext(t, s, "checks")
	s.finish(s.job("checks"), outcome{err: "exit status 1", output: "first FAILED: wrong status\n" + strings.Repeat("ok\n", linesRepeated)})
	var out strings.Builder
	report(&out, s, nil, time.Minute)
	if !strings.HasSuffix(out.String(), "failed in checks: first FAILED: wrong status\n0 passed, 1 failed, 0 retried, in 01:00\n") {
		t.Errorf("the report is:\n%s", &out)
	}
}

func TestTheReportNamesTheFailedTestsOfMavenAndGo(t *testing.T) {
	for _, failure := range []string{
		"[ERROR]   AgentTest.itStarts:12 » IO Address already in use",
		"[ERROR]   AgentTest$Nested>Contract.itStarts:12->start:40 [the state] ",
		"[ERROR]   ServerIT » IO Failed to delete temp directory",
		"    --- FAIL: TestWatch/compacted (0.20s)",
	} {
		s := newSchedule([]step{{name: "tests"}}, 2)
		wantNext(t, s, "tests")
		s.finish(s.job("tests"), outcome{err: "exit status 1", output: "[ERROR] Errors: \n" + failure + "\n[ERROR]   mvn <args> -rf :kvorum-agent\n"})
		var out strings.Builder
		report(&out, s, nil, time.Minute)
		if !strings.HasSuffix(out.String(), "exit status 1\nfailed in tests: "+failure+"\n0 passed, 1 failed, 0 retried, in 01:00\n") {
			t.Errorf("the report is:\n%s", &out)
		}
	}
}

var timedOut = outcome{err: "exit status 1", output: "FAIL watch (60s): context deadline exceeded\n"}

func TestATimeoutIsRetriedAloneAndReported(t *testing.T) {
	s := newSchedule([]step{{name: "slow", cores: 1, retry: timeoutsOfChecks}, {name: "other", cores: 1}}, 2)
	wantNext(t, s, "slow other")
	s.finish(s.job("slow"), timedOut)
	wantNext(t, s, "")
	s.finish(s.job("other"), outcome{})
	wantNext(t, s, "slow")
	s.finish(s.job("slow"), outcome{})
	var out strings.Builder
	if !report(&out, s, nil, time.Minute) || !strings.Contains(out.String(), "retried in slow: FAIL watch (60s)") {
		t.Errorf("the report is:\n%s", &out)
	}
}

func TestOtherFailuresAreFinal(t *testing.T) {
	hung := timedOut
	hung.stopped = true
	for name, c := range map[string]struct {
		rule     retryRule
		attempts []outcome
	}{
		"a second timeout":      {timeoutsOfChecks, []outcome{timedOut, timedOut}},
		"a wrong answer":        {timeoutsOfChecks, []outcome{{err: "exit status 1", output: "FAIL get: the value is b, not a\n"}}},
		"a step that hung":      {timeoutsOfChecks, []outcome{hung}},
		"a step without a rule": {nil, []outcome{timedOut}},
	} {
		s := newSchedule([]step{{name: "step", cores: 1, retry: c.rule}}, 2)
		for _, attempt := range c.attempts {
			wantNext(t, s, "step")
			s.finish(s.job("step"), attempt)
		}
		if s.job("step").state != failed {
			t.Errorf("after %s the step has not failed", name)
		}
	}
}
