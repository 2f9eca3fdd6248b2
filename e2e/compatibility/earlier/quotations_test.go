package earlier

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestEveryDifferenceIsDocumented(t *testing.T) {
	upgrade := read(t, root, "docs/upgrade.md") + read(t, root, "docs/upgrade-older.md")
	changelog := read(t, root, "CHANGELOG.md")
	for _, d := range differences() {
		if (d.checklist == "") == (d.correction == "") || len(d.tests) == 0 {
			t.Errorf("the difference of %q needs tests, and either a checklist or a correction", d.tests)
			continue
		}
		for version := range strings.FieldsSeq(d.versions) {
			if !strings.Contains(checklistsSince(upgrade, version), d.checklist) {
				t.Errorf("no upgrade checklist tells users of %s: %s", version, d.checklist)
			}
			if !strings.Contains(changesSince(changelog, version), d.correction) {
				t.Errorf("no release after %s in CHANGELOG.md says: %s", version, d.correction)
			}
		}
	}
}

func TestEveryEntryIsForTestsThatRun(t *testing.T) {
	var scopes []scope
	for _, d := range differences() {
		scopes = append(scopes, d.scope)
	}
	for _, a := range adapters() {
		scopes = append(scopes, a.scope)
	}
	for _, s := range scopes {
		if s.versions == "" || !slices.ContainsFunc(parts(javaBuild{}), func(p part) bool { return p.path == s.path }) {
			t.Errorf("the entry %q names no release, or no part", s)
		}
		for version := range strings.FieldsSeq(s.versions) {
			if !slices.ContainsFunc(releases, func(commit string) bool { return versionOf(t, commit) == version }) {
				t.Errorf("%s is not one of the two previous releases; remove it from the entries for %s", version, s.path)
			}
		}
	}
}

// checklistsSince returns the checklists that lead from a version to this one, without the advice on rollbacks. The newest comes first.
func checklistsSince(page, version string) string {
	own := version[:strings.LastIndex(version, ".")] + " to "
	var checklists string
	for _, section := range strings.Split(page, "\n## From ")[1:] {
		checklist, _, _ := strings.Cut(section, "\n##")
		checklists += checklist + "\n"
		if strings.HasPrefix(section, own) {
			return plain(checklists)
		}
	}
	return ""
}

func changesSince(changelog, version string) string {
	later, _, found := strings.Cut(changelog, "\n## "+version+"\n")
	if !found {
		return ""
	}
	return plain(later)
}

// plain replaces each link with its text, and joins the lines.
func plain(markdown string) string {
	text := regexp.MustCompile(`\[([^]]*)]\([^)]*\)`).ReplaceAllString(markdown, "$1")
	return strings.Join(strings.Fields(text), " ")
}

func TestOnlyWhatFollowedAReleaseCanBeQuoted(t *testing.T) {
	page := "a\n## From 1.2 to 1.3\n[b](link)\n  c\n### Back to 1.2\nd\n## From 1.1 to 1.2\ne\n## From 1.0 to 1.1\nf\n"
	if got := checklistsSince(page, "1.1.0"); got != "1.2 to 1.3 b c 1.1 to 1.2 e" {
		t.Errorf("the checklists are %q", got)
	}
	if got := changesSince("## 1.2.0\na\n## 1.1.0\nb\n", "1.1.0"); got != "## 1.2.0 a" {
		t.Errorf("the changes are %q", got)
	}
}
