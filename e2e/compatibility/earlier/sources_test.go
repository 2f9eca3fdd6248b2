package earlier

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// root is the checkout, seen from this package.
const root = "../../.."

// A scope is one part of some releases.
type scope struct {
	// versions has spaces between its items.
	versions, path string
}

func (s scope) covers(version, path string) bool {
	return s.path == path && slices.Contains(strings.Fields(s.versions), version)
}

// An edit replaces a text wherever it occurs in the files whose name matches a pattern.
type edit struct{ files, from, to string }

func applyEdits(t *testing.T, sources string, edits []edit) {
	t.Helper()
	for _, e := range edits {
		applied := false
		for _, file := range filesNamed(t, sources, e.files) {
			if text := read(t, file); strings.Contains(text, e.from) {
				must(t, os.WriteFile(file, []byte(strings.ReplaceAll(text, e.from, e.to)), 0o644))
				applied = true
			}
		}
		if !applied {
			t.Fatalf("no file %s has the text %q", e.files, e.from)
		}
	}
}

// extract copies a path of a commit into a temporary directory, and returns the copy.
func extract(t *testing.T, commit, path string) string {
	t.Helper()
	dir := t.TempDir()
	output(t, root, "git", "archive", "--output", filepath.Join(dir, "sources.tar"), commit, path)
	output(t, dir, "tar", "-xf", "sources.tar")
	return filepath.Join(dir, path)
}

func versionOf(t *testing.T, commit string) string {
	t.Helper()
	return find(t, output(t, root, "git", "show", commit+":pom.xml"), `<version>(.+?)</version>`)
}

func filesNamed(t *testing.T, dir, pattern string) []string {
	t.Helper()
	var files []string
	must(t, filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		matches, err := filepath.Match(pattern, entry.Name())
		if matches {
			files = append(files, file)
		}
		return err
	}))
	return files
}

// output runs a command that must succeed.
func output(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	command := exec.Command(program, args...)
	command.Dir, command.Stderr = dir, &stderr
	stdout, err := command.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", program, err, stdout, &stderr)
	}
	return string(stdout)
}

// find returns the first group of an expression that must match.
func find(t *testing.T, text, expression string) string {
	t.Helper()
	found := regexp.MustCompile(expression).FindStringSubmatch(text)
	if found == nil {
		t.Fatalf("nothing matches %s in %.200q", expression, text)
	}
	return found[1]
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(content)
}

func absolute(t *testing.T, path ...string) string {
	t.Helper()
	whole, err := filepath.Abs(filepath.Join(path...))
	must(t, err)
	return whole
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
