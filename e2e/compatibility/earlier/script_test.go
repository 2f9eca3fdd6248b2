package earlier

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"testing"
)

// runScript runs commands.sh beside a new member. It needs PEERS_BIN. Each comparison is a test, which its arguments name.
func runScript(t *testing.T, script string, tests []string) results {
	program := absolute(t, *server)
	command := exec.Command("../../with-cluster.sh", "ENDPOINTS", program, "1", script)
	command.Env = append(os.Environ(), "KVORUM="+program)
	printed, exit := command.CombinedOutput()
	if !regexp.MustCompile(`(?m)^\d+ passed, \d+ failed$`).Match(printed) {
		t.Fatalf("the script ended early with %v:\n%s", exit, printed)
	}
	ran := results{}
	for _, line := range regexp.MustCompile(`(?m)^(ok  |FAIL) (.*)$`).FindAllStringSubmatch(string(printed), -1) {
		verdict, test := line[1], line[2]
		if tests != nil && !slices.Contains(tests, test) {
			continue
		}
		failure := ran[test]
		if verdict == "FAIL" {
			failure = string(printed)
		}
		ran[test] = failure
	}
	return ran
}
