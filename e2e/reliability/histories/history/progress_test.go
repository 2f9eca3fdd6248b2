package history

import (
	"slices"
	"testing"
	"time"
)

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

func span(begin, end float64) Span { return Span{seconds(begin), seconds(end)} }

func TestProgress(t *testing.T) {
	const stalls, loses = "a healthy majority makes progress", "a renewed lease survives"
	// Member a gets one probe a second for a minute; those in the spans fail.
	probes := func(failing ...Span) []Probe {
		var all []Probe
		for s := range 60 {
			p := Probe{Span: span(float64(s), float64(s)+0.9), Member: "a"}
			if slices.ContainsFunc(failing, p.overlaps) {
				p.Error = "timeout"
			}
			all = append(all, p)
		}
		return all
	}
	of := func(member string) Outage { return Outage{Span: span(10, 30), Member: member} }
	lost := []LostSession{{Span: span(11, 22), Member: "a"}}
	for _, one := range []struct {
		name    string
		history History
		rules   []string
	}{
		{"a short failover", History{Probes: probes(span(10, 14)), Outages: []Outage{of("b")}}, nil},
		{"two short failovers", History{Probes: probes(span(10, 16), span(20, 26))}, nil},
		{"a stall without a fault", History{Probes: probes(span(10, 25))}, []string{stalls}},
		{"a stall while another member has a fault", History{Probes: probes(span(10, 25)), Outages: []Outage{of("b")}}, []string{stalls}},
		{"a stall of the member that has the fault", History{Probes: probes(span(10, 25)), Outages: []Outage{of("a")}}, nil},
		{"a stall without a majority", History{Probes: probes(span(10, 25)), Outages: []Outage{of("b"), of("c")}}, nil},
		{"a stall during a fault of all", History{Probes: probes(span(10, 25)), Outages: []Outage{of("")}}, nil},
		{"a stall that outlasts its fault", History{Probes: probes(span(10, 45)), Outages: []Outage{of("a")}}, []string{stalls}},
		{"a session lost while another member has a fault", History{LostSessions: lost, Outages: []Outage{of("b")}}, []string{loses}},
		{"a session lost at a member that is down", History{LostSessions: lost, Outages: []Outage{of("a")}}, nil},
		{"a session lost at a member whose disk hangs", History{LostSessions: lost, Outages: []Outage{{Span: span(10, 30), Member: "a", Reachable: true}}}, []string{loses}},
		{"a session lost without a majority", History{LostSessions: lost, Outages: []Outage{of("b"), of("c")}}, nil},
	} {
		t.Run(one.name, func(t *testing.T) {
			one.history.Members = 3
			var rules []string
			for _, v := range CheckProgress(&one.history, 10*time.Second) {
				rules = append(rules, v.Rule)
			}
			if !slices.Equal(rules, one.rules) {
				t.Error(rules)
			}
		})
	}
}
