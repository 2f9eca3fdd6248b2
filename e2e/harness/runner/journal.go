package main

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A journal records the steps that a full run has passed, so that --resume can continue it. Each line has a commit and a step.
type journal struct {
	root, file string
	// commit describes the tree at the start of the run.
	commit string
	// resumed gives the commit of each step that need not run again.
	resumed map[string]string
}

// openJournal resumes only steps that passed on this commit or an ancestor. The long run and each KVORUM_BIN have their own file.
func openJournal(root string, s settings) (journal, error) {
	name := fmt.Sprintf("passed-%08x.txt", crc32.ChecksumIEEE(fmt.Append(nil, s.long, s.program)))
	j := journal{root: root, file: filepath.Join(root, "e2e/target", name), commit: describeTree(root), resumed: map[string]string{}}
	if !s.resume {
		return j, nil
	}
	text, err := os.ReadFile(j.file)
	if errors.Is(err, fs.ErrNotExist) {
		return j, errors.New("this checkout has no such run to resume; start one without --resume")
	}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) == 2 && strings.HasSuffix(line, "\n") {
			if _, err := git(root, "merge-base", "--is-ancestor", fields[0], "HEAD"); err == nil {
				j.resumed[fields[1]] = fields[0]
			}
		}
	}
	return j, errors.Join(err, j.dropChanged(newPlan(s)))
}

// dropChanged forgets the steps that .ci/run would choose for the changes since they passed.
func (j journal) dropChanged(p plan) error {
	for _, commit := range slices.Compact(slices.Sorted(maps.Values(j.resumed))) {
		c, err := changeSince(j.root, commit)
		if err != nil {
			return err
		}
		again, err := p.chooseForChange(c, nil)
		if err != nil {
			return err
		}
		maps.DeleteFunc(j.resumed, func(step, passed string) bool { return passed == commit && len(c.paths) > 0 && again.has(step) })
	}
	return nil
}

// record notes a step as passed, unless the tree differs from the commit with which the run began.
func (j journal) record(step string) error {
	if hash, clean := headOf(j.root); !clean || hash != j.commit {
		return nil
	}
	file, err := os.OpenFile(j.file, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, j.commit, step)
	return errors.Join(err, file.Close())
}

// remaining removes the resumed steps from the selection, and the preparations that only they need.
func (j journal) remaining(p plan, chosen selection) (selection, error) {
	steps := slices.DeleteFunc(p.stepsOf(allLanes...), func(name string) bool { return !chosen.has(name) || j.resumed[name] != "" })
	if len(steps) == 0 {
		return selection{excluded: chosen.excluded}, nil
	}
	rest, err := p.choose(nil, nil, steps...)
	rest.excluded = chosen.excluded
	return rest, err
}

func (j journal) print(out io.Writer) {
	fmt.Fprintln(out, "commit:", j.commit)
	if now := describeTree(j.root); now != j.commit {
		fmt.Fprintln(out, "the tree has changed during the run, to", now)
	}
	for _, step := range slices.Sorted(maps.Keys(j.resumed)) {
		if commit := j.resumed[step]; commit == j.commit {
			fmt.Fprintf(out, "resumed: %s passed on this commit\n", step)
		} else {
			fmt.Fprintf(out, "resumed: %s passed on the EARLIER commit %s\n", step, commit)
		}
	}
}
