// Package history checks the responses that a store's clients received. Each check is a pure function of a recorded history.
package history

import (
	"fmt"
	"strings"
	"time"
)

// History is what was recorded in one run. Times count from its beginning.
type History struct {
	Seed         int64
	End          time.Duration
	Calls        []Call
	Watches      []Watch
	Leases       []Lease
	Tenures      []Tenure
	Contents     []Content
	Members      int
	Outages      []Outage
	Probes       []Probe
	LostSessions []LostSession
	Compacted    int64 // highest revision that anybody asked to compact
	Last         int64 // revision up to which every watch of the whole was waited for
}

// Span is an interval of time.
type Span struct{ Begin, End time.Duration }

// Outcome is what the client knows about the effect of its call.
type Outcome int

const (
	Unknown  Outcome = iota // an error or no answer: it may have happened, and may still happen
	Answered                // as the answer says
	Refused                 // nothing of it may ever happen
)

// Call is a transaction. A plain get, put or delete is one without conditions.
type Call struct {
	Span
	Client int
	Member string
	If     []Condition `json:",omitempty"`
	Then   []Action    `json:",omitempty"`
	Else   []Action    `json:",omitempty"`
	// A Local read is a serializable one, served from the member's own state. With At, it reads that past revision.
	Local bool  `json:",omitempty"`
	At    int64 `json:",omitempty"`

	Outcome   Outcome
	Error     string   `json:",omitempty"`
	Revision  int64    `json:",omitempty"`
	Term      uint64   `json:",omitempty"`
	Succeeded bool     `json:",omitempty"`
	Results   []Result `json:",omitempty"`
}

// Field is the attribute of a key that a condition compares.
type Field int

const (
	Mod Field = iota
	Create
	Version
	Value
)

// Condition holds when the field of the key equals the number, or the text for Value.
type Condition struct {
	Key    string
	Field  Field
	Number int64  `json:",omitempty"`
	Text   string `json:",omitempty"`
}

// Kind is the type of an action.
type Kind int

const (
	Get Kind = iota
	Put
	Delete
)

// Action is one operation of a transaction. Each put has a unique value, so that it can be recognized wherever it appears.
type Action struct {
	Kind  Kind
	Key   string
	End   string `json:",omitempty"` // of the range, as in etcd
	Value string `json:",omitempty"`
}

// Result is the response to an action.
type Result struct {
	Pairs   []Pair `json:",omitempty"`
	Deleted int64  `json:",omitempty"`
}

// Pair is a key-value pair at some revision.
type Pair struct {
	Key, Value           string
	Create, Mod, Version int64
}

// Event is one change of one key.
type Event struct {
	Pair
	Deleted bool `json:",omitempty"`
}

// Within reports whether a key lies in a range, by etcd's rules for the range end.
func Within(key, begin, end string) bool {
	switch end {
	case "":
		return key == begin
	case "\x00":
		return key >= begin
	}
	return key >= begin && key < end
}

// Violation is a rule that was broken, and the part of the history that shows it.
type Violation struct {
	Rule    string
	What    string
	Excerpt []string
}

func (v Violation) String() string {
	return v.Rule + ": " + v.What + "\n    " + strings.Join(v.Excerpt, "\n    ")
}

func violated(rule string, excerpt []string, format string, values ...any) Violation {
	return Violation{Rule: rule, What: fmt.Sprintf(format, values...), Excerpt: excerpt}
}

// writes reports whether the call may have changed something.
func (c *Call) writes() bool {
	for _, branch := range [][]Action{c.Then, c.Else} {
		for _, a := range branch {
			if a.Kind != Get {
				return true
			}
		}
	}
	return false
}

// taken returns the branch that was executed, according to the response.
func (c *Call) taken() []Action {
	if c.Succeeded {
		return c.Then
	}
	return c.Else
}

// changed reports whether a successful call changed something.
func (c *Call) changed() bool {
	for i, a := range c.taken() {
		if a.Kind == Put || a.Kind == Delete && i < len(c.Results) && c.Results[i].Deleted > 0 {
			return true
		}
	}
	return false
}

func (s Span) String() string {
	return fmt.Sprintf("%.6f–%.6f s", s.Begin.Seconds(), s.End.Seconds())
}

func (a Action) String() string {
	name := []string{"get", "put", "delete"}[a.Kind] + " " + a.Key
	if a.End != "" {
		name += fmt.Sprintf(" to %q", a.End)
	}
	if a.Kind == Put {
		name += "=" + a.Value
	}
	return name
}

func (c Condition) String() string {
	if c.Field == Value {
		return fmt.Sprintf("value(%s)=%s", c.Key, c.Text)
	}
	return fmt.Sprintf("%s(%s)=%d", []string{"mod", "create", "version"}[c.Field], c.Key, c.Number)
}

func (p Pair) String() string {
	return fmt.Sprintf("%s=%s (created %d, changed %d, version %d)", p.Key, p.Value, p.Create, p.Mod, p.Version)
}

func (e Event) String() string {
	if e.Deleted {
		return fmt.Sprintf("%s deleted at %d", e.Key, e.Mod)
	}
	return e.Pair.String()
}

func (r Result) String() string {
	if r.Deleted > 0 {
		return fmt.Sprintf("%d deleted", r.Deleted)
	}
	return joined(r.Pairs)
}

func joined[T fmt.Stringer](all []T) string {
	parts := make([]string, len(all))
	for i, one := range all {
		parts[i] = one.String()
	}
	return "[" + strings.Join(parts, ", ") + "]"
}

func (c Call) String() string {
	what := joined(c.Then)
	if len(c.If) > 0 {
		what = "if " + joined(c.If) + " then " + what + " else " + joined(c.Else)
	}
	if c.Local {
		what = "local " + what
	}
	if c.At > 0 {
		what += fmt.Sprintf(" at %d", c.At)
	}
	told := "answered: revision " + fmt.Sprint(c.Revision) + " " + joined(c.Results)
	if len(c.If) > 0 {
		told += fmt.Sprintf(", conditions held: %t", c.Succeeded)
	}
	switch c.Outcome {
	case Unknown:
		told = "failed: " + c.Error
	case Refused:
		told = "refused: " + c.Error
	}
	return fmt.Sprintf("%s client %d at %s: %s; %s", c.Span, c.Client, c.Member, what, told)
}
