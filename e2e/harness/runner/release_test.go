package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func readTracked(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile("../../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestEveryJobThatMayWriteNeedsTheScan(t *testing.T) {
	_, jobs, _ := strings.Cut(readTracked(t, ".github/workflows/release.yml"), "\njobs:")
	if !strings.Contains(jobs, "\n  scan:\n    uses: ./.github/workflows/scan.yml\n") {
		t.Error("the release has no job that always scans")
	}
	writers := 0
	for _, job := range regexp.MustCompile(`(?m)^  \w+:\n(?:    .*\n)+`).FindAllString(jobs, -1) {
		if strings.Contains(job, ": write\n") {
			writers++
			if !regexp.MustCompile(`(?m)^    needs: .*\bscan\b`).MatchString(job) {
				t.Errorf("the job %s does not need the scan", strings.Fields(job)[0])
			}
		}
	}
	if writers == 0 {
		t.Error("no job that publishes was found")
	}
}

func TestThePinnedJDKsAreThoseThatDependabotWatches(t *testing.T) {
	pins := regexp.MustCompile(`FROM eclipse-temurin:([\d.]+)_(\d+)-jdk\nFROM (\S+)\n`).FindStringSubmatch(readTracked(t, ".github/pins/Dockerfile"))
	if pins == nil {
		t.Fatal(".github/pins/Dockerfile must name Temurin, and then the native builder")
	}
	for path, expected := range map[string]string{
		".mvn/wrapper/jdk.properties": "\nversion=" + pins[1] + "\nbuild=" + pins[2] + "\n",
		"Dockerfile":                  "NATIVE_BUILD_IMAGE=" + pins[3] + "\n",
		"store/native/src/main/resources/application.properties": "builder-image=" + pins[3] + "\n",
	} {
		if !strings.Contains(readTracked(t, path), expected) {
			t.Errorf("%s lacks %q; update it, together with any checksums in it", path, expected)
		}
	}
}
