package local

import (
	"net"
	"strings"
	"testing"
)

func TestFreePortSkipsAPortInUse(t *testing.T) {
	// The reservation keeps other processes away while the test finds out what the search does with a bound port.
	port, err := FreePort()
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", loopback(port))
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	reservations.locks[len(reservations.locks)-1].Close()
	reservations.next = port - firstPort
	if next, err := FreePort(); err != nil || next == port {
		t.Fatalf("got port %d (%v) while %d is in use", next, err, port)
	}
}

func TestFreePortsReservesEveryPortOfTheBlock(t *testing.T) {
	first, err := FreePorts(3)
	if err != nil {
		t.Fatal(err)
	}
	for port := first; port < first+3; port++ {
		if err := reserve(port, 1); err == nil || !strings.Contains(err.Error(), "is reserved") {
			t.Errorf("reserving port %d again: %v", port, err)
		}
		reservations.next = port - firstPort
		if next, err := FreePort(); err != nil || next >= first && next < first+3 {
			t.Errorf("got port %d (%v) after the block from %d", next, err, first)
		}
	}
}
