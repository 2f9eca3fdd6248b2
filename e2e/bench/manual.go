//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kvorum.io/e2e/bench/report"
)

const readme = "../README.md"

// pages are those of the manual that have blocks, which report.Block describes.
var pages = []string{"../docs/benchmarks.md", readme}

type placedBlock struct {
	report.Block
	page string
}

// writeManual runs each command of the manual once, with the servers that its tables have columns for.
func writeManual(ctx context.Context, arguments []string) error {
	common := defaults()
	flags := flag.NewFlagSet("manual", flag.ExitOnError)
	common.declare(flags)
	only := flags.String("only", "", "run only the commands of the comments that contain this text")
	resume := flags.Bool("resume", false, "use the complete results that an earlier run has saved in -out, and measure only the others")
	_ = flags.Parse(arguments)
	lines, blocks, err := readBlocks(*only)
	if err != nil {
		return err
	}
	if len(lines) == 0 || flags.NArg() > 0 {
		return fmt.Errorf("manual takes only flags, and -only must be part of a command in the comments of %s", strings.Join(pages, " or "))
	}
	runs := make([]options, len(lines))
	for i, line := range lines {
		if runs[i], err = common.forBlocks(blocks[line]); err != nil {
			return err
		}
		runs[i].out = filepath.Join(common.out, strings.Join(strings.Fields(strings.ReplaceAll(line, "-", " ")), "-"))
	}
	var failures []error
	measured := map[string]report.Results{}
	for i, o := range runs {
		benchmark, err := o.parse(strings.Fields(lines[i]))
		if err != nil {
			return err
		}
		if o.trial {
			o.rounds = 1
		}
		results, saved := savedResults(o.out)
		if !saved || !*resume {
			// A missed goal is a figure to publish, but an incomplete run changes nothing.
			s := o.run(ctx, benchmark, strings.Fields(lines[i]))
			if results, failures = s.Results, append(failures, s.Failures...); len(s.Failures) > 0 {
				continue
			}
		}
		measured[lines[i]] = results
		for _, block := range blocks[lines[i]] {
			failures = append(failures, block.write(measured, o.trial))
		}
	}
	return errors.Join(failures...)
}

// readBlocks returns the command lines of the comments that contain a text, and the blocks of each line.
func readBlocks(only string) (lines []string, blocks map[string][]placedBlock, err error) {
	blocks = map[string][]placedBlock{}
	for _, page := range pages {
		content, err := os.ReadFile(page)
		if err != nil {
			return nil, nil, fmt.Errorf("%w; run this command in the directory e2e", err)
		}
		for _, block := range report.Blocks(string(content)) {
			block.Headline = page == readme
			for _, line := range block.Commands() {
				if strings.Contains(block.Command, only) && !slices.Contains(lines, line) {
					lines = append(lines, line)
				}
				blocks[line] = append(blocks[line], placedBlock{block, page})
			}
		}
	}
	return lines, blocks, nil
}

// forBlocks leaves out the servers that no block has a column for.
func (o options) forBlocks(blocks []placedBlock) (options, error) {
	var servers []string
	for _, block := range blocks {
		servers = append(servers, block.Servers()...)
	}
	o.alone = !slices.Contains(servers, report.Etcd)
	for name, program := range map[string]*string{report.Kvorum: &o.server, report.Native: &o.native} {
		if !slices.Contains(servers, name) {
			*program = ""
		} else if *program == "" {
			return o, fmt.Errorf("the table of %q has a column for %s; give -server and -native, or select other tables with -only", blocks[0].Command, name)
		}
	}
	return o, nil
}

// savedResults is not ok for a trial or an incomplete run.
func savedResults(dir string) (results report.Results, ok bool) {
	var saved struct {
		Whole, Trial bool
		Results      report.Results
	}
	content, err := os.ReadFile(filepath.Join(dir, "results.json"))
	ok = err == nil && json.Unmarshal(content, &saved) == nil && saved.Whole && !saved.Trial
	return saved.Results, ok
}

// write does nothing until all commands of the block are measured. It only checks the block after a trial, whose figures mean nothing.
func (b placedBlock) write(measured map[string]report.Results, trial bool) error {
	results := &report.Results{Servers: []string{report.Kvorum, report.Native}}
	for _, line := range b.Commands() {
		part, ok := measured[line]
		if !ok {
			return nil
		}
		results.Rows = append(results.Rows, part.Rows...)
	}
	if b.Chart != "" {
		if trial {
			return nil
		}
		return os.WriteFile(filepath.Join(filepath.Dir(b.page), b.Chart), []byte(results.RatiosChart(": throughput, /s")), 0o644)
	}
	b.Headline = b.Headline && !trial // A trial has only one round.
	filled, err := b.Filled(results)
	if err != nil || trial {
		return err
	}
	content, err := os.ReadFile(b.page)
	if err != nil || !strings.Contains(string(content), b.Text) {
		return errors.Join(err, fmt.Errorf("the table of %q in %s has changed during the run; its new text is:\n%s", b.Command, b.page, filled))
	}
	return os.WriteFile(b.page, []byte(strings.Replace(string(content), b.Text, filled, 1)), 0o644)
}
