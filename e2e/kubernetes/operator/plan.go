package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"kvorum.io/e2e/kubernetes/operator/groups"
)

// defaultNodes leaves the number of nodes to the group.
const defaultNodes = -1

// choice is what the command line asks to run.
type choice struct {
	nodes int
	short bool
	group string
	names string // of scenarios, separated by commas
}

// plan returns the stages of the run and the number of nodes.
func (c choice) plan() ([]stage, int, error) {
	g, err := c.asGroup()
	if err != nil {
		return nil, 0, err
	}
	if c.nodes != defaultNodes {
		g.Nodes = c.nodes
	}
	stages, err := stagesOf(g)
	return stages, g.Nodes, err
}

// isEssentials reports whether the run is that group, whose cluster has default timing. The other groups shorten it to save time.
func (c choice) isEssentials() bool {
	g, err := c.asGroup()
	return err == nil && g.Name == "essentials"
}

func (c choice) asGroup() (groups.Group, error) {
	var names []string
	switch {
	case c.group != "" && c.names != "":
		return groups.Group{}, errors.New("-group and -scenarios exclude each other: use one of them")
	case c.names != "":
		names = strings.Split(c.names, ",")
		slices.SortFunc(names, func(a, b string) int { return position(a) - position(b) })
	case c.group != "" || c.short:
		i := slices.Index(groupNames(), cmp.Or(c.group, "essentials"))
		if i < 0 {
			return groups.Group{}, fmt.Errorf("there is no group %q: use one of %s", c.group, strings.Join(groupNames(), ", "))
		}
		return groups.All()[i], nil
	default:
		for _, s := range scenarios {
			if (c.nodes == defaultNodes || s.nodes <= c.nodes) && !isNative(s) {
				names = append(names, s.name)
			}
		}
	}
	return groups.Group{Nodes: 3, Stages: [][][]string{{slices.Compact(names)}}}, nil
}

// stagesOf looks up the group's scenarios. It does not check what they need, because a cluster that is up may have it.
func stagesOf(g groups.Group) ([]stage, error) {
	stages := make([]stage, len(g.Stages))
	chosen := map[string]bool{}
	for i, lanes := range g.Stages {
		stages[i] = make(stage, len(lanes))
		for j, names := range lanes {
			for _, name := range names {
				at := position(name)
				if at < 0 {
					return nil, fmt.Errorf("there is no scenario %q: -list prints them", name)
				}
				if scenarios[at].nodes > g.Nodes {
					return nil, fmt.Errorf("the scenario %s needs -nodes %d, but the run has %d", name, scenarios[at].nodes, g.Nodes)
				}
				stages[i][j] = append(stages[i][j], scenarios[at])
				chosen[name] = true
			}
		}
	}
	if chosen["native"] && chosen["version"] {
		return nil, errors.New("the native image has no second version: run the scenarios native and version separately")
	}
	return stages, nil
}

// position returns the index in scenarios, or -1.
func position(name string) int {
	return slices.IndexFunc(scenarios, func(s scenario) bool { return s.name == name })
}

func scenariosOf(stages []stage) []scenario { return slices.Concat(slices.Concat(stages...)...) }

func groupNames() (names []string) {
	for _, g := range groups.All() {
		names = append(names, g.Name)
	}
	return names
}
