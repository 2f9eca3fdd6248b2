package main

import (
	"kvorum.io/e2e/harness/local"
)

// gate stands between the agent and one member: closed, it cuts what is under way and takes nothing new.
type gate struct {
	*local.Switch
	to string
}

// gates are one for each member; the urls are what the agent is told.
func gates(w *world) (all []gate, urls []string, err error) {
	for _, m := range w.cluster.Members {
		s, err := local.NewSwitch(local.AnyPort)
		if err != nil {
			return nil, nil, err
		}
		s.LeadTo(m.Client)
		all, urls = append(all, gate{s, m.Client}), append(urls, s.URL)
	}
	return all, urls, nil
}

func (g gate) close() { g.LeadTo() }
func (g gate) open()  { g.LeadTo(g.to) }
