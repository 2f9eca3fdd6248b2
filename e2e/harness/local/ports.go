package local

import (
	"fmt"
	"io"
	"net"
	"os"
	"sync"
)

// The ports lie below those of etcd's suite (from 20000), of the Java tests (FreePorts.java) and of outgoing connections.
//
// A process reserves a port by keeping a UDP socket bound to the port that is lockOffset lower. The kernel gives that socket to one process in a
// network namespace and releases it when the process exits, so a port stays reserved while its member is down and no lock can go stale.
const (
	firstPort  = 15_000
	portCount  = 5_000
	lockOffset = 10_000
)

var reservations = struct {
	sync.Mutex
	next  int         // Processes begin their search at different ports, so that a port is rarely reused soon after its release.
	locks []io.Closer // The garbage collector would close a socket that nothing refers to.
}{next: os.Getpid() * 97 % portCount}

// FreePort reserves a loopback port that is unused by TCP and UDP. No other call in any process gets it until this process exits.
func FreePort() (int, error) { return FreePorts(1) }

// FreePorts reserves count consecutive ports as FreePort does, and returns the first.
func FreePorts(count int) (int, error) {
	reservations.Lock()
	defer reservations.Unlock()
	for i := range portCount {
		offset := (reservations.next + i) % portCount
		if offset+count <= portCount && reserveLocked(firstPort+offset, count) == nil {
			reservations.next = offset + count
			return firstPort + offset, nil
		}
	}
	return 0, fmt.Errorf("there are no %d consecutive free ports from %d to %d; stop clusters that are left over", count, firstPort, firstPort+portCount-1)
}

// reserve reserves count ports from first on, or none of them.
func reserve(first, count int) error {
	reservations.Lock()
	defer reservations.Unlock()
	return reserveLocked(first, count)
}

func reserveLocked(first, count int) (err error) {
	var locks []io.Closer
	defer func() {
		if err != nil {
			for _, lock := range locks {
				lock.Close()
			}
		}
	}()
	for port := first; port < first+count; port++ {
		// The lock comes first: probing another process's port could make its member fail to bind.
		if port >= firstPort && port < firstPort+portCount {
			lock, err := net.ListenPacket("udp", loopback(port-lockOffset))
			if err != nil {
				return fmt.Errorf("port %d is reserved by another test: %w", port, err)
			}
			locks = append(locks, lock)
		}
		if err := probe(port); err != nil {
			return fmt.Errorf("port %d is not free: %w", port, err)
		}
	}
	reservations.locks = append(reservations.locks, locks...)
	return nil
}

func probe(port int) error {
	stream, err := net.Listen("tcp", loopback(port))
	if err != nil {
		return err
	}
	defer stream.Close()
	datagrams, err := net.ListenPacket("udp", loopback(port))
	if err != nil {
		return err
	}
	return datagrams.Close()
}

func loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }
