package mixed

import (
	"testing"

	"kvorum.io/e2e/harness/local"
)

// addressSwitch presents a local.Switch as a member.
type addressSwitch struct {
	*local.Switch
	// member has only the client URL.
	member *local.Member
}

func newSwitch(t testing.TB, targets ...*local.Member) *addressSwitch {
	t.Helper()
	balancer, err := local.NewSwitch(local.AnyPort)
	must(t, err)
	t.Cleanup(balancer.Close)
	s := &addressSwitch{balancer, &local.Member{Client: balancer.URL}}
	s.leadTo(targets...)
	return s
}

// leadTo sends new connections to these members. Without members, they fail.
func (s *addressSwitch) leadTo(targets ...*local.Member) {
	s.LeadTo(local.URLs(targets...)...)
}
