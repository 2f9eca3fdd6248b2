// Package earlier runs the commands that the last release documents, from Git, against this build: the sh blocks of its manual, and its
// comparison with etcdctl. Only the differences in differences_test.go pass. The operator's group gitops applies that release's manifests.
package earlier

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kvorum.io/e2e/harness/project"
	"kvorum.io/e2e/harness/suite"
)

var (
	server = flag.String("server", "", "absolute path of the program under test, .../bin/kvorum")
	peers  = flag.String("peers", "", "absolute path of the directory with etcd, etcdctl and etcdutl")
)

const (
	// root is the checkout, seen from this package.
	root           = "../../.."
	commandsScript = "e2e/compatibility/clients/commands.sh"
)

func TestCommandsOfTheLastReleaseWork(t *testing.T) {
	if *server == "" || *peers == "" {
		t.Fatal("this test needs -server PROGRAM and -peers DIRECTORY")
	}
	for _, file := range filesWithCommands(t) {
		t.Run(filepath.Base(file), func(t *testing.T) {
			released := git(t, "show", project.LastRelease+":"+file)
			accepted := slices.DeleteFunc(differences(), func(d difference) bool { return d.file != file })
			if err := execute(t, file, edited(released, accepted)); err != nil {
				t.Fatalf("restore the behaviour, or write an upgrade step and add it to differences_test.go: %v", err)
			}
			for i, d := range accepted {
				others := slices.Delete(slices.Clone(accepted), i, i+1)
				if execute(t, file, edited(released, others)) == nil {
					t.Errorf("the commands work without the step %q; remove it from differences_test.go", d.step)
				}
			}
		})
	}
}

func TestEveryDifferenceIsAnUpgradeStep(t *testing.T) {
	files, checklist := filesWithCommands(t), currentChecklist(t)
	for _, d := range differences() {
		if d.step == "" || !strings.Contains(checklist, d.step) {
			t.Errorf("the checklist from %s in docs/upgrade.md does not say %q", project.LastVersion, d.step)
		}
		if !slices.Contains(files, d.file) || !strings.Contains(git(t, "show", project.LastRelease+":"+d.file), d.from) {
			t.Errorf("%s of %s has no command with %q", d.file, project.LastVersion, d.from)
		}
	}
}

// filesWithCommands fails if no page matches, because git grep does.
func filesWithCommands(t *testing.T) []string {
	pages := git(t, "grep", "--files-with-matches", "-E", "^ *```sh\\b", project.LastRelease, "--", "docs/*.md")
	return append(strings.Fields(strings.ReplaceAll(pages, project.LastRelease+":", "")), commandsScript)
}

// currentChecklist returns the steps from the last release in one line, with each link replaced by its text.
func currentChecklist(t *testing.T) string {
	page, err := os.ReadFile(root + "/docs/upgrade.md")
	if err != nil {
		t.Fatal(err)
	}
	minor := project.LastVersion[:strings.LastIndex(project.LastVersion, ".")]
	_, rest, found := strings.Cut(string(page), "\n## From "+minor+" to ")
	if !found {
		t.Fatalf("docs/upgrade.md has no checklist from %s", minor)
	}
	checklist, _, _ := strings.Cut(rest, "\n##")
	checklist = regexp.MustCompile(`\[([^]]*)]\([^)]*\)`).ReplaceAllString(checklist, "$1")
	return strings.Join(strings.Fields(checklist), " ")
}

func edited(text string, accepted []difference) string {
	for _, d := range accepted {
		text = strings.ReplaceAll(text, d.from, d.to)
	}
	return text
}

// execute runs a page or the script with this text. The error has their output.
func execute(t *testing.T, file, text string) error {
	copied := filepath.Join(t.TempDir(), filepath.Base(file))
	if err := os.WriteFile(copied, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	command := exec.Command("../../tools/docs/run.py", "--bin", filepath.Dir(*server), "--peers", *peers, copied)
	if file == commandsScript {
		command = exec.Command("../../with-cluster.sh", "ENDPOINTS", *server, "1", copied)
		command.Env = append(os.Environ(), "KVORUM="+*server, "PEERS_BIN="+*peers)
	}
	_, err := suite.Output(command)
	return err
}

func git(t *testing.T, args ...string) string {
	t.Helper()
	printed, err := suite.Output(exec.Command("git", append([]string{"-C", root}, args...)...))
	if err != nil {
		t.Fatal(err)
	}
	return printed
}
