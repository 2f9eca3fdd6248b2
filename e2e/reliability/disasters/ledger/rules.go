package ledger

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Promise is one of the promises in docs/reliability.md.
type Promise string

const (
	Promotable    Promise = "A standby that was once consistent can always be promoted"
	KeepsUp       Promise = "A standby keeps up, or says that it does not"
	KeepsSessions Promise = "A promotion keeps sessions, locks and users"
	RealRestore   Promise = "A restore yields a state that existed, or fails"
	NoSilentLoss  Promise = "The manual's procedures cannot split a cluster or drop data silently"
	OpensOldData  Promise = "The data of the last release opens unchanged"
)

// Broken returns the violation of this promise.
func (p Promise) Broken(format string, args ...any) error {
	return fmt.Errorf("violation of %q: %s", string(p), fmt.Sprintf(format, args...))
}

// Existed requires a state of this history that is not older than the floor.
func (h *History) Existed(p Promise, found State, floor int64) error {
	switch e, known := h.at(found.Revision); {
	case !known:
		return p.Broken("found %v, but the history has no such revision and ends at %v", found, h.Head())
	case e.state != found:
		return p.Broken("found %v, but the history has %v", found, e.state)
	case found.Revision < floor:
		return p.Broken("found %v, but the cluster already had revision %d", found, floor)
	}
	return nil
}

// UsersExisted requires users that the history had at some time. The names are sorted.
func (h *History) UsersExisted(p Promise, found []string) error {
	if !slices.ContainsFunc(h.users, func(names []string) bool { return slices.Equal(names, found) }) {
		return p.Broken("the users %v never existed together", found)
	}
	return nil
}

// UsersAreCurrent requires the newest users of the history. The names are sorted.
func (h *History) UsersAreCurrent(p Promise, found []string) error {
	if !slices.Equal(h.Users(), found) {
		return p.Broken("found the users %v instead of %v", found, h.Users())
	}
	return nil
}

// Target is what a restore was asked for. Zero fields require nothing.
type Target struct {
	Revision int64
	// Floor is a revision that the cluster had before the backup began.
	Floor int64
	Time  time.Time
	// Lagging means that a standby's clock applies, so earlier writes of the source may be missing.
	Lagging bool
}

// Restored requires that one of the histories had this state at the target, and these users.
func Restored(histories []*History, target Target, found State, users []string) error {
	if target.Revision != 0 && found.Revision != target.Revision {
		return RealRestore.Broken("asked for revision %d, but found %v", target.Revision, found)
	}
	err := RealRestore.Broken("no history had %v at or after revision %d", found, target.Floor)
	for _, h := range histories {
		if h.Existed(RealRestore, found, target.Floor) != nil {
			continue
		}
		if err = h.wasCurrent(found.Revision, target); err != nil {
			continue
		}
		if err = h.UsersExisted(RealRestore, users); err == nil {
			break
		}
	}
	return err
}

// clockResolution covers the rounding of the times in the WAL.
const clockResolution = 2 * time.Millisecond

func (h *History) wasCurrent(revision int64, target Target) error {
	if target.Time.IsZero() {
		return nil
	}
	for _, e := range h.entries {
		if e.Revision <= revision && e.Sent.Sub(target.Time) > clockResolution {
			return RealRestore.Broken("revision %d was restored, but sent %v after the target", e.Revision, e.Sent.Sub(target.Time))
		}
		if e.Revision > revision && !target.Lagging && !e.Seen.IsZero() && target.Time.Sub(e.Seen) > clockResolution {
			return RealRestore.Broken("revision %d is missing, but was seen %v before the target", e.Revision, target.Time.Sub(e.Seen))
		}
	}
	return nil
}

// Acknowledged requires a put, of which the client knows the key, the value and the revision.
func (h *History) Acknowledged(put Row) error {
	e, _ := h.at(put.Modified)
	if !slices.ContainsFunc(e.Rows, func(r Row) bool { return r.Key == put.Key && r.Value == put.Value }) {
		return NoSilentLoss.Broken("the acknowledged put of %s at revision %d is lost", put.Key, put.Modified)
	}
	return nil
}

// Watch is what a client received from a revision on, over any number of connections.
type Watch struct {
	Prefix string
	From   int64
	Rows   []Row
}

// Watched requires the events of the history in order, with no gap, repetition or partial revision.
func (h *History) Watched(w Watch) error {
	rest := w.Rows
	for _, e := range h.entries {
		if e.Revision < w.From || len(rest) == 0 {
			continue
		}
		for _, row := range e.Rows {
			if !strings.HasPrefix(row.Key, w.Prefix) {
				continue
			}
			if len(rest) == 0 || rest[0] != row {
				return KeepsSessions.Broken("a watch from revision %d missed %+v", w.From, row)
			}
			rest = rest[1:]
		}
	}
	if len(rest) > 0 {
		return KeepsSessions.Broken("a watch received %+v, which never happened", rest[0])
	}
	return nil
}

// Expiry is a lease that its client found to be gone.
type Expiry struct {
	Lease int64
	TTL   time.Duration
	// Renewed is when the last successful keep-alive was sent, and Noticed is when the bad news arrived. Delays only widen that span.
	Renewed, Noticed time.Time
}

// WasDue requires that the lease went without a renewal for its TTL.
func (e Expiry) WasDue() error {
	if age := e.Noticed.Sub(e.Renewed); age < e.TTL {
		return KeepsSessions.Broken("lease %x with a TTL of %v was gone %v after a renewal", e.Lease, e.TTL, age)
	}
	return nil
}

// Hold is a span in which a client was entitled to a lock. It is empty if the response came after the lease may have expired.
type Hold struct {
	Token       int64
	From, Until time.Time
}

// Exclusive requires that the holds of one lock do not overlap, and that their fencing tokens grow.
func Exclusive(holds []Hold) error {
	holds = slices.DeleteFunc(slices.Clone(holds), func(h Hold) bool { return !h.Until.After(h.From) })
	slices.SortFunc(holds, func(a, b Hold) int { return a.From.Compare(b.From) })
	for i := 1; i < len(holds); i++ {
		earlier, later := holds[i-1], holds[i]
		if later.From.Before(earlier.Until) {
			return KeepsSessions.Broken("a lock had two holders, with the tokens %d and %d", earlier.Token, later.Token)
		}
		if later.Token <= earlier.Token {
			return KeepsSessions.Broken("the fencing token %d came after %d", later.Token, earlier.Token)
		}
	}
	return nil
}

// Fenced requires that the first revision after a forced promotion exceeds every token that this history can have issued.
func (h *History) Fenced(token int64) error {
	if head := h.Head().Revision; token <= head {
		return KeepsSessions.Broken("the promoted cluster issues the token %d, but its source had reached %d", token, head)
	}
	return nil
}

// silenceLimit is the 30 seconds after which a standby reports a stall, plus the time that its last measurement may take.
const silenceLimit = 45 * time.Second

// AdmitsLag requires that a standby that has lacked one revision for this long reports a stall and a reason.
func AdmitsLag(behind time.Duration, stalled bool, problem string) error {
	if behind > silenceLimit && (!stalled || problem == "") {
		return KeepsUp.Broken("the standby has been behind for %v, and reports stalled=%t with the problem %q", behind, stalled, problem)
	}
	return nil
}

// View is what one member says about its cluster.
type View struct {
	Cluster, Term, Leader uint64
	Members               int
}

// OneCluster requires that the views of all members describe one cluster, with at most one leader in a term.
func OneCluster(views []View) error {
	for _, a := range views {
		for _, b := range views {
			rivals := a.Term == b.Term && a.Leader != b.Leader && a.Leader != 0 && b.Leader != 0
			if rivals || a.Cluster != b.Cluster || a.Members != len(views) {
				return NoSilentLoss.Broken("the cluster is split: %+v", views)
			}
		}
	}
	return nil
}
