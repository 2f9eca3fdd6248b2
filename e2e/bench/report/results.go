// Package report turns measured figures into medians, tables and charts. It does no I/O.
package report

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// The names of the servers, which head the columns.
const (
	Etcd   = "etcd"
	Old    = "Old"
	Kvorum = "Kvorum"
	Native = "Native"
	// OldNative is to Native what Old is to Kvorum.
	OldNative = "Old native"
	// NoStore answers at once, and is the upper limit of a machine.
	NoStore = "No store"
)

// spreadRounds is the least number of rounds for which a cell shows how much they differ.
const spreadRounds = 5

type buildPair struct{ current, older string }

// comparedBuilds are the builds that may have an older one beside them.
var comparedBuilds = []buildPair{{Kvorum, Old}, {Native, OldNative}}

// IsOlder is true for the older builds, which need not meet any goal.
func IsOlder(server string) bool { return server == Old || server == OldNative }

// A Row holds each server's values of all rounds. Its label ends with the unit, and a higher value is better only for "/s".
type Row struct {
	Label string `json:"label"`
	// Gate is set if Kvorum may not be behind the older build in this row.
	Gate   bool                 `json:"gate,omitempty"`
	Values map[string][]float64 `json:"values"`
}

// Results have their servers and rows in the order of the first figure of each. Ratios refer to the first server.
type Results struct {
	Servers []string `json:"servers"`
	Rows    []*Row   `json:"rows"`
	Curves  []*Curve `json:"curves,omitempty"`
}

// Add records one value, unless it is not a number, as the percentile of no samples is.
func (r *Results) Add(server, label string, value float64) *Row {
	if !slices.Contains(r.Servers, server) {
		r.Servers = append(r.Servers, server)
	}
	row := r.row(label)
	if row == nil {
		row = &Row{Label: label, Values: map[string][]float64{}}
		r.Rows = append(r.Rows, row)
	}
	if !math.IsNaN(value) && !math.IsInf(value, 0) {
		row.Values[server] = append(row.Values[server], value)
	}
	return row
}

func (r *Results) row(label string) *Row {
	if i := slices.IndexFunc(r.Rows, func(row *Row) bool { return strings.EqualFold(row.Label, label) }); i >= 0 {
		return r.Rows[i]
	}
	return nil
}

// Percentile returns the first value that is above the given percentage of the values, or NaN if there are none.
func Percentile(sorted []float64, percent float64) float64 {
	if len(sorted) == 0 {
		return math.NaN()
	}
	return sorted[min(int(percent*float64(len(sorted))/100), len(sorted)-1)]
}

// Median returns NaN if there are no values.
func Median(values []float64) float64 {
	if len(values) == 0 {
		return math.NaN()
	}
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// Number keeps three significant digits, or all digits before the point.
func Number(value float64) string {
	if math.IsNaN(value) {
		return ""
	}
	if math.Abs(value) < 0.0001 {
		return "0"
	}
	if math.Abs(value) < 100 {
		return fmt.Sprintf("%.3g", value)
	}
	text := fmt.Sprintf("%.0f", value)
	for at := len(text) - 3; at > 0 && text[at-1] != '-'; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}

// ratio divides the medians of two servers. It is not ok if one of them is missing, or if the base is zero.
func (r *Row) ratio(server, base string) (ratio float64, ok bool) {
	ratio = Median(r.Values[server]) / Median(r.Values[base])
	return ratio, server != base && !math.IsNaN(ratio) && !math.IsInf(ratio, 0)
}

// advantage is above 1 if the server is better than the base, whatever the unit.
func (r *Row) advantage(server, base string) (float64, bool) {
	if strings.HasSuffix(r.Label, "/s") {
		return r.ratio(server, base)
	}
	return r.ratio(base, server)
}

// SortedRatios divides each value of a server by the base's value of the same round.
func (r *Row) SortedRatios(server, base string) (ratios []float64) {
	for round := range min(len(r.Values[server]), len(r.Values[base])) {
		ratios = append(ratios, r.Values[server][round]/r.Values[base][round])
	}
	slices.Sort(ratios)
	return ratios
}

func (r *Row) cell(server, base string) string {
	text := Number(Median(r.Values[server]))
	ratio, ok := r.ratio(server, base)
	if !ok {
		return text
	}
	if rounds := r.SortedRatios(server, base); len(rounds) >= spreadRounds {
		return text + fmt.Sprintf(" (%.2f; %.2f–%.2f)", ratio, rounds[0], rounds[len(rounds)-1])
	}
	return text + fmt.Sprintf(" (%.2f)", ratio)
}

func (r *Row) headlineCell(server, base string) string {
	text := Number(Median(r.Values[server]))
	switch ratio, ok := r.ratio(server, base); {
	case !ok:
		return text
	case ratio > 0 && ratio < 0.05:
		return text + " (< 0.1)"
	default:
		return text + fmt.Sprintf(" (%.1f)", ratio)
	}
}

func tableLine(cells []string) string {
	return strings.ReplaceAll("| "+strings.Join(cells, " | ")+" |", "  ", " ")
}

// Table prints the medians as Markdown, in the manual's format.
func (r *Results) Table() string {
	head := append([]string{"Measure"}, r.Servers...)
	pairs := slices.DeleteFunc(slices.Clone(comparedBuilds), func(pair buildPair) bool { return slices.Index(r.Servers, pair.older) <= 0 })
	for _, pair := range pairs {
		head = append(head, pair.current+" / "+pair.older)
	}
	text := tableLine(head) + "\n|---|" + strings.Repeat("---:|", len(head)-1) + "\n"
	for _, row := range r.Rows {
		cells := make([]string, len(head))
		cells[0] = row.Label
		for i, server := range r.Servers {
			cells[1+i] = row.cell(server, r.Servers[0])
		}
		for i, pair := range pairs {
			if ratio, ok := row.ratio(pair.current, pair.older); ok {
				cells[1+len(r.Servers)+i] = fmt.Sprintf("%.2f", ratio)
			}
		}
		text += tableLine(cells) + "\n"
	}
	return text
}

// Regressions describes the gated rows in which the older build is ahead by more than two runs of one build differ.
func (r *Results) Regressions() (found []string) {
	for _, row := range r.Rows {
		for _, pair := range comparedBuilds {
			if advantage, ok := row.advantage(pair.current, pair.older); ok && row.Gate && advantage < 0.92 {
				found = append(found, fmt.Sprintf("%s is %s, and the older build has %s", row.Label, row.cell(pair.current, pair.older), row.cell(pair.older, pair.older)))
			}
		}
	}
	return found
}
