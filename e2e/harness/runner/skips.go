package main

import (
	"bufio"
	"io"
	"regexp"
	"strings"
)

// skipLine matches the ways in which the test tools report a test that did not run.
var skipLine = regexp.MustCompile(strings.Join([]string{
	`^\s*--- SKIP: |\[no tests to run\]`,          // go test -v
	`Tests run: .*Skipped: [1-9].* in \S+`,        // Surefire and Failsafe, for each class
	`^OK \(.*skipped=`,                            // unittest
	`^\s*ok \d+ .*# (SKIP|TODO)|^ℹ skipped [1-9]`, // node --test
	`^\w+: SKIPPED, `,                             // release/check.py
}, "|"))

const mostSkipsNamed = 5

// unexpectedSkips returns the first lines of a step's output that report a skip and do not match the expression, which may be empty.
func unexpectedSkips(output io.Reader, expected string) ([]string, error) {
	var found []string
	isExpected := regexp.MustCompile(expected).Match
	lines := bufio.NewReader(output)
	for len(found) < mostSkipsNamed {
		line, _, err := lines.ReadLine() // It returns a long line in pieces.
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, err
		}
		if skipLine.Match(line) && (expected == "" || !isExpected(line)) {
			found = append(found, shortened(strings.TrimSpace(string(line))))
		}
	}
	return found, nil
}
