package main

import (
	"fmt"
	"regexp"
	"strings"
)

// page is the text of the manual that is followed.
type page string

var (
	nextHeading = regexp.MustCompile(`\n##+ `)
	fenced      = regexp.MustCompile("(?s)```\\w+\n(.*?)```")
	prompt      = regexp.MustCompile(`(?m)^\$ `)
)

// block is the last fenced block below a heading, without prompts.
func (p page) block(heading string) (string, error) {
	_, below, _ := strings.Cut(string(p), "## "+heading+"\n")
	blocks := fenced.FindAllStringSubmatch(nextHeading.Split(below, 2)[0], -1)
	if len(blocks) == 0 {
		return "", fmt.Errorf("the page has no block below the heading %q", heading)
	}
	return prompt.ReplaceAllString(blocks[len(blocks)-1][1], ""), nil
}
