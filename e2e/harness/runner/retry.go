package main

import (
	"regexp"
	"slices"
	"strings"
)

// A retryRule reads the output of a failed command. If every failure in it is a timeout, it returns the command that repeats them, and the timeouts.
// It returns no timeouts if there is any other failure, or none that it recognizes.
type retryRule func(command, output string) (again string, timeouts []string)

var timeoutText = regexp.MustCompile(`context deadline exceeded|code = DeadlineExceeded|test timed out after|etcdserver: request timed out|is not healthy after|no leader within`)

var failureLine = regexp.MustCompile(`(?m)^(FAIL |.*\bFAILED\b|panic: ).*$`)

// timeoutsOfChecks is the rule for our programs that print one line for each failed check. The whole command is repeated.
func timeoutsOfChecks(command, output string) (string, []string) {
	failures := failureLine.FindAllString(output, -1)
	if slices.ContainsFunc(failures, func(line string) bool { return !timeoutText.MatchString(line) }) {
		return "", nil
	}
	return command, failures
}

// More timeouts than these in one run of etcd's suite mean that the server is too slow, not that the machine was busy for a moment.
const mostEtcdTimeouts = 8

var (
	exitedTest = regexp.MustCompile(`(?m)^=== EXIT \d+ of (\w+)$`)
	// testHeading starts the output of a test or subtest, and testMessage one message of it, which continues on the indented lines below.
	testHeading = regexp.MustCompile(`^=== (?:RUN|NAME|CONT) +(\S+)`)
	testMessage = regexp.MustCompile(`^ {4}\w+\.go:\d+: `)
	// Go prints logs and failures in the same form, so these are the logs of etcd's suite. Any other message counts as a failure.
	etcdLog = regexp.MustCompile(`^ {4}(logger\.go|testing\.go:\d+: Changing working|cluster\.go:\d+: members agree|\w+_test\.go:\d+: (` +
		`\S+ (operation|connection) error:|Deleting key|COMPACT rev|Skipping test|options not supported|Grant returned|Creat(ed|ing) cluster|` +
		`get role resp|\[\d+\] current leader|Check all members|Add some entries))`)
)

// timeoutsOfEtcdTests is the rule for harness/peers/conformance/suite.sh, which prints the whole output of each failed test.
// Only the first failure of a test or subtest is judged, because the later ones follow from it. Only the failed tests are repeated.
func timeoutsOfEtcdTests(command, output string) (string, []string) {
	var tests, timeouts []string
	firstFailures := firstFailureOfEachTest(output)
	for _, exited := range exitedTest.FindAllStringSubmatch(output, -1) {
		if !slices.Contains(tests, exited[1]) {
			tests = append(tests, exited[1])
		}
	}
	if len(tests) > mostEtcdTimeouts {
		return "", nil
	}
	for _, test := range tests {
		before := len(timeouts)
		for name, failure := range firstFailures {
			if top, _, _ := strings.Cut(name, "/"); top != test {
				continue
			}
			if !timeoutText.MatchString(failure) {
				return "", nil
			}
			timeouts = append(timeouts, name+": "+timeoutText.FindString(failure))
		}
		if len(timeouts) == before {
			return "", nil
		}
	}
	slices.Sort(timeouts)
	return command + " " + strings.Join(tests, " "), timeouts
}

func firstFailureOfEachTest(output string) map[string]string {
	failures := map[string]string{}
	var test string
	collecting := false
	for line := range strings.Lines(output) {
		if heading := testHeading.FindStringSubmatch(line); heading != nil {
			test, collecting = heading[1], false
		} else if testMessage.MatchString(line) {
			collecting = failures[test] == "" && !etcdLog.MatchString(line)
		} else if !strings.HasPrefix(line, "        ") {
			collecting = false
		}
		if collecting {
			failures[test] += line
		}
	}
	return failures
}
