package compare

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"kvorum.io/e2e/bench/measure"
)

var (
	percentilePattern = regexp.MustCompile(`(?m)^\s+([0-9.]+)% in (\S+) secs`)
	errorCountPattern = regexp.MustCompile(`(?m)^\s+\[(\d+)\]`)
)

// tool runs etcd's benchmark program with these arguments.
func tool(arguments string) load {
	return func(t *measure.Target, count int) measure.Result {
		total := "--total"
		if strings.HasPrefix(arguments, "watch ") {
			total = "--put-total"
		}
		output := t.Exec(nil, slices.Concat([]string{t.Tool("benchmark"), "--precise", "--endpoints=" + strings.Join(t.URLs, ",")},
			t.TLSFlags("--cacert", "--cert", "--key"), strings.Fields(arguments), []string{fmt.Sprint(total, "=", count)})...)
		// A watch first reports how long its creation took.
		if _, events, ok := strings.Cut(output, "Watch events received summary:"); ok {
			output = events
		}
		result := parseSummaries(output)
		measure.Require(result.Ops > 0, "etcd's benchmark has printed no result: %s", output[max(0, len(output)-800):])
		return result
	}
}

// parseSummaries adds up the summaries of one run, such as the reads and writes of txn-mixed, and keeps the worse percentiles.
func parseSummaries(output string) measure.Result {
	// It leaves out the percentiles for which it has too few samples.
	result := measure.Result{Millis: map[float64]float64{50: math.NaN(), 90: math.NaN(), 99: math.NaN(), 99.9: math.NaN()}}
	number := func(text string) float64 { value, _ := strconv.ParseFloat(text, 64); return value }
	for _, summary := range strings.Split(output, "Summary:")[1:] {
		seconds := measure.NumberAfter(summary, "Total:")
		result.Ops += int(seconds*measure.NumberAfter(summary, "Requests/sec:") + 0.5)
		result.Took = max(result.Took, time.Duration(seconds*float64(time.Second)))
		for _, match := range percentilePattern.FindAllStringSubmatch(summary, -1) {
			if percent, millis := number(match[1]), 1000*number(match[2]); cmp.Less(result.Millis[percent], millis) {
				result.Millis[percent] = millis
			}
		}
		_, failures, _ := strings.Cut(summary, "Error distribution:")
		for _, match := range errorCountPattern.FindAllStringSubmatch(failures, -1) {
			result.Failed += int(number(match[1]))
		}
	}
	return result
}
