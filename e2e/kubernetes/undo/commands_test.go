package undo

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"kvorum.io/e2e/harness/suite"
)

// These are the exit codes of undo.
const (
	success    = 0
	incomplete = 3
)

// An output is what a command has printed.
type output struct{ stdout, all string }

// paste runs a command as the user does. After another exit code the test goes on, because the later checks show what that means for the cluster.
func (p *plane) paste(t *testing.T, command string, code int) output {
	t.Helper()
	began := time.Now()
	var stdout, stderr bytes.Buffer
	cmd := p.command(limit, "exec "+command)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	out := output{stdout.String(), stdout.String() + stderr.String()}
	t.Logf("$ %s\n%s(%v)", command, out.all, time.Since(began).Round(time.Second))
	if cmd.ProcessState.ExitCode() != code {
		t.Errorf("the command must exit with %d, but its result is %v", code, err)
	}
	if strings.Contains(out.all, "secret-of-") {
		t.Error("the command has printed the value of a Secret")
	}
	return out
}

func (o output) matches(pattern string) (found []string) {
	for _, line := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(o.all, -1) {
		found = append(found, line[1])
	}
	return found
}

// keys returns those of the lines that begin with an action.
func (o output) keys(action string) []string { return o.matches("^" + action + ` (/\S+)`) }

func (o output) checkLines(t *testing.T, action string, keys ...string) {
	t.Helper()
	for _, key := range keys {
		if !slices.Contains(o.keys(action), "/registry/"+key) {
			t.Errorf("there is no line %q", action+" /registry/"+key)
		}
	}
}

func (o output) kubectlCommands() []string { return o.matches(`^ +(kubectl .*)`) }

// The versions of an encrypted object before and after its last update.
const (
	beforeUpdate = `began its deletion`
	afterUpdate  = `was an edit`
)

// choice returns the only printed command that previews a version of an object, which is named as TYPE/[NAMESPACE/]NAME.
func (o output) choice(t *testing.T, version, object string) string {
	t.Helper()
	commands := o.matches(version + `, run:\n +(kvorum undo ` + regexp.QuoteMeta(object) + ` .*)`)
	if len(commands) != 1 {
		t.Fatalf("the preview has printed %d commands for %s if its update %s", len(commands), object, version)
	}
	return commands[0]
}

// undoCommand returns the only printed command that has a flag.
func (o output) undoCommand(t *testing.T, flag string) string {
	t.Helper()
	commands := o.matches(`^ +(kvorum undo .*` + flag + `\b.*)`)
	if len(commands) != 1 {
		t.Fatalf("the preview has printed %d commands with %s", len(commands), flag)
	}
	return commands[0]
}

// prepareApply takes the steps that a preview asks for, and returns the command that applies it.
func (p *plane) prepareApply(t *testing.T, preview output) string {
	t.Helper()
	for _, command := range preview.kubectlCommands() {
		p.paste(t, command, success)
	}
	command := preview.undoCommand(t, "--apply")
	// Undo cannot read an encrypted Lease, and takes the user's word.
	const confirmation = " --controller-manager-restarted"
	if p.encrypted == everything && strings.Contains(preview.all, confirmation) {
		p.restartControllerManager(t)
		command += confirmation
	}
	return command
}

func (p *plane) apply(t *testing.T, command string, code int) output {
	t.Helper()
	out := p.paste(t, command, code)
	if lost := out.keys("lost"); len(lost) > 0 {
		t.Errorf("the command has lost %v", lost)
	}
	if code == success && !strings.Contains(out.all, "Done") {
		t.Error(`the command has not printed "Done"`)
	}
	return out
}

// follow runs the commands that a complete preview has printed.
func (p *plane) follow(t *testing.T, preview output) {
	t.Helper()
	p.apply(t, p.prepareApply(t, preview), success)
}

// A group is a line of `kvorum deleted -w json`.
type group struct {
	Time       time.Time
	Types      map[string]int
	Namespaces []string
	Undo       string
}

// groupGap is longer than the five seconds that separate unrelated deletions.
const groupGap = 7 * time.Second

// beginAccident separates an accident from all earlier deletions, and returns a time between them.
func beginAccident(t *testing.T) time.Time {
	must(t, suite.Pause(t.Context(), groupGap))
	// The printed times may be rounded down.
	return time.Now().Add(-2 * time.Second)
}

func (p *plane) deleted(flags string) string {
	return "kvorum deleted --since 2h --endpoints " + p.endpoints() + flags
}

// findAccident requires that all deletions since a time are one group.
func (p *plane) findAccident(t *testing.T, began time.Time, flags string) group {
	t.Helper()
	var recent []group
	for line := range strings.Lines(p.paste(t, p.deleted(flags)+" -w json", success).stdout) {
		var g group
		must(t, json.Unmarshal([]byte(line), &g))
		if g.Time.After(began) {
			recent = append(recent, g)
		}
	}
	if len(recent) != 1 {
		t.Fatalf("the deletions since %s are %d groups", began.UTC().Format(time.TimeOnly), len(recent))
	}
	return recent[0]
}
