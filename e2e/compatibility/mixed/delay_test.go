package mixed

import (
	"bytes"
	"net"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"
)

// delayed returns a proxy for the member's client URL that adds this round-trip time.
func delayed(t testing.TB, m *local.Member, roundTrip time.Duration) *local.Member {
	t.Helper()
	listener, err := net.Listen("tcp", local.Address(local.AnyPort))
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			member, err := net.Dial("tcp", local.Address(m.Client))
			if err != nil {
				client.Close()
				continue
			}
			go copyDelayed(client, member, roundTrip/2)
			go copyDelayed(member, client, roundTrip/2)
		}
	}()
	return &local.Member{Client: "http://" + listener.Addr().String()}
}

// copyDelayed keeps reading while earlier bytes wait, so that their delays do not add up.
func copyDelayed(to, from net.Conn, delay time.Duration) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	waiting := make(chan chunk, 1024)
	go func() {
		defer close(waiting)
		buffer := make([]byte, 32<<10)
		for {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			waiting <- chunk{bytes.Clone(buffer[:n]), time.Now().Add(delay)}
		}
	}()
	for next := range waiting {
		time.Sleep(time.Until(next.due))
		if _, err := to.Write(next.data); err != nil {
			from.Close()
		}
	}
	to.Close()
}
