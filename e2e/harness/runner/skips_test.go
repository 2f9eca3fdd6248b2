package main

import (
	"path"
	"strings"
	"testing"
	"time"
)

func TestASkipFailsTheStepUnlessThePlanExpectsIt(t *testing.T) {
	for _, line := range []string{
		"    --- SKIP: TestDisk/full (0.00s)",
		"ok  \tkvorum.io/e2e/Disk\t0.01s [no tests to run]",
		"[WARNING] Tests run: 3, Failures: 0, Errors: 0, Skipped: 1, Time elapsed: 0.1 s -- in io.kvorum.DiskTest",
		"OK (skipped=2) Disk",
		"    ok 3 - Disk # SKIP",
		"Disk: SKIPPED, it needs root",
	} {
		for expected, fails := range map[string]bool{"": true, "Network": true, "Disk": false} {
			o := attempt(t, t.Context(), step{run: "printf '%9999s\\n'; echo '" + line + "'", skips: expected, cores: 1, limit: time.Minute})
			if fails && !strings.Contains(o.err, strings.TrimSpace(line)) || !fails && o.err != "" {
				t.Errorf("with %q expected, %q gives the error %q", expected, line, o.err)
			}
		}
	}
}

func TestACountOfZeroIsNoSkip(t *testing.T) {
	output := "[INFO] Tests run: 3, Failures: 0, Errors: 0, Skipped: 0, Time elapsed: 1 s -- in a.B\nℹ skipped 0\n--- PASS: TestSkips\n"
	if found, err := unexpectedSkips(strings.NewReader(output), ""); found != nil || err != nil {
		t.Errorf("the skips are %q, %v", found, err)
	}
}

func TestOnlyOtherArchitecturesMaySkipTheTestsForAmd64(t *testing.T) {
	for file := range strings.FieldsSeq(mustGit(t, "../../..", "grep", "-l", `architectures = "amd64"`, "--", "*.java")) {
		class := strings.TrimSuffix(path.Base(file), ".java")
		output := "Tests run: 1, Skipped: 1, -- in io.kvorum." + class + "\nTests run: 1, Skipped: 1, -- in io.kvorum.OtherTest\n"
		for architecture, unexpected := range map[string]int{"amd64": 2, "arm64": 1} {
			if found, _ := unexpectedSkips(strings.NewReader(output), expectedSkips(true, architecture)); len(found) != unexpected {
				t.Errorf("on %s, these skips fail a step: %q", architecture, found)
			}
		}
	}
}
