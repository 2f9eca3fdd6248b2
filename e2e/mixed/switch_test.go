package mixed

import (
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"kvorum.io/e2e/local"
)

// addressSwitch is a TCP load balancer whose members can be replaced, which drops all its connections.
type addressSwitch struct {
	// member has only the client URL.
	member *local.Member

	mutex   sync.Mutex
	targets []*local.Member
	open    []net.Conn
	turn    int
}

func newSwitch(t testing.TB, targets ...*local.Member) *addressSwitch {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	s := &addressSwitch{member: &local.Member{Client: "http://" + listener.Addr().String()}, targets: targets}
	t.Cleanup(func() {
		listener.Close()
		s.leadTo()
	})
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			s.connect(client)
		}
	}()
	return s
}

func (s *addressSwitch) connect(client net.Conn) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for range s.targets {
		s.turn++
		_, address, _ := strings.Cut(s.targets[s.turn%len(s.targets)].Client, "://")
		member, err := net.Dial("tcp", address)
		if err != nil {
			continue
		}
		s.open = append(s.open, client, member)
		go forward(client, member)
		go forward(member, client)
		return
	}
	client.Close()
}

func forward(to, from net.Conn) {
	_, _ = io.Copy(to, from)
	to.Close()
	from.Close()
}

// leadTo sends new connections to these members. Without members, they fail.
func (s *addressSwitch) leadTo(targets ...*local.Member) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, connection := range s.open {
		connection.Close()
	}
	s.targets, s.open = targets, nil
}
