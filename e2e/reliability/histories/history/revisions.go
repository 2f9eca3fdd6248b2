package history

import "slices"

// CheckRevisions finds revisions that go backwards: a member that returns a lower revision than before, or a linearizable call that gets a
// lower revision than any client had received before the call began.
func CheckRevisions(calls []Call) []Violation {
	var found []Violation
	members := map[string][]Call{}
	var linearizable []Call
	for _, c := range calls {
		if c.Outcome != Answered {
			continue
		}
		members[c.Member] = append(members[c.Member], c)
		if !c.Local {
			linearizable = append(linearizable, c)
		}
	}
	for member, of := range members {
		if before, c, ok := backwards(of); ok {
			found = append(found, violated("revisions of a member never go back", []string{before.String(), c.String()}, "%s told %d after %d", member, c.Revision, before.Revision))
		}
	}
	if before, c, ok := backwards(linearizable); ok {
		found = append(found, violated("linearizable calls see what was told before they began", []string{before.String(), c.String()}, "%d after %d", c.Revision, before.Revision))
	}
	return found
}

// backwards finds a call with a lower revision than another call that had ended before it began.
func backwards(calls []Call) (before, after Call, found bool) {
	begun, ended := slices.Clone(calls), slices.Clone(calls)
	slices.SortFunc(begun, func(a, b Call) int { return int(a.Begin - b.Begin) })
	slices.SortFunc(ended, func(a, b Call) int { return int(a.End - b.End) })
	var newest Call
	for _, c := range begun {
		for len(ended) > 0 && ended[0].End < c.Begin {
			if ended[0].Revision > newest.Revision {
				newest = ended[0]
			}
			ended = ended[1:]
		}
		// A call that changes something must have a new revision.
		if c.Revision < newest.Revision || c.changed() && c.Revision == newest.Revision {
			return newest, c, true
		}
	}
	return Call{}, Call{}, false
}
