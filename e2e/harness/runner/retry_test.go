package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestChecksAreRetriedOnlyIfEachFailureIsATimeout(t *testing.T) {
	const timeout, wrong = "watch: FAILED, 1m: context deadline exceeded\n", "FAIL move leader (0.03s): leader is 0, not 5b\n"
	for output, want := range map[string]int{
		"ok   put\n" + timeout + "1 passed, 1 failed\n": 1,
		timeout + wrong: 0,
		wrong + "log: context deadline exceeded\n":   0,
		timeout + "panic: nil map\n":                 0,
		"context deadline exceeded\nexit status 1\n": 0,
	} {
		if _, timeouts := timeoutsOfChecks("run", output); len(timeouts) != want {
			t.Errorf("%q has the timeouts %q, want %d", output, timeouts, want)
		}
	}
}

func failedTest(name string, messages ...string) string {
	return fmt.Sprintf("=== RUN   %s\n    testing.go:25: Changing working directory to: /x\n%s--- FAIL: %[1]s (11.56s)\nFAIL\n=== EXIT 1 of %[1]s\n", name, strings.Join(messages, ""))
}

func TestEtcdTestsAreRetriedOnlyIfEachFirstFailureIsATimeout(t *testing.T) {
	const (
		timeout   = "    execute.go:48: ---> Test failed: test timed out after 3s, err: context deadline exceeded\n"
		slowStart = "    e2e.go:90: \n        \tError Trace:\te2e.go:90\n        \tError:      \tReceived unexpected error:\n        \t            \tcontext deadline exceeded\n"
		wrong     = "    kv_test.go:61: \n        \tError Trace:\tkv_test.go:61\n        \tError:      \tNot equal:\n"
		errorf    = "    watch_test.go:80: got 2 events, want 3\n"
		logged    = "    maintenance_auth_test.go:235: TestA: operation error: permission denied\n        context deadline exceeded\n"
	)
	var many string
	for i := range mostEtcdTimeouts + 1 {
		many += failedTest(fmt.Sprint("Test", i), timeout)
	}
	for name, c := range map[string]struct{ output, want string }{
		"two timeouts":                        {failedTest("TestA", logged, timeout) + failedTest("TestB", slowStart) + "=== EXIT 1 of TestA\n", "suite TestA TestB"},
		"an error that follows a timeout":     {failedTest("TestA", timeout, wrong), "suite TestA"},
		"a wrong answer before a timeout":     {failedTest("TestA", wrong, timeout), ""},
		"a plain error before a timeout":      {failedTest("TestA", errorf, timeout), ""},
		"a wrong answer in another test":      {failedTest("TestA", timeout) + failedTest("TestB", wrong), ""},
		"a wrong answer in another subtest":   {failedTest("TestA", "=== RUN   TestA/one\n", timeout, "=== RUN   TestA/two\n", wrong), ""},
		"a timeout that is only in a log":     {failedTest("TestA", logged, wrong), ""},
		"a crash without a failure":           {failedTest("TestA", "panic: nil map\n"), ""},
		"too many timeouts":                   {many, ""},
		"a suite that has skipped most tests": {"suite.sh: fewer than 82 tests have run\n", ""},
	} {
		command, timeouts := timeoutsOfEtcdTests("suite", c.output)
		if timeouts == nil {
			command = ""
		}
		if command != c.want {
			t.Errorf("%s: repeats %q, want %q", name, command, c.want)
		}
	}
}
