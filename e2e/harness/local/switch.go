package local

import (
	"io"
	"net"
	"strings"
	"sync"
)

// Switch is a TCP load balancer whose targets can be replaced, which drops all its connections.
type Switch struct {
	URL string

	listener net.Listener
	mutex    sync.Mutex
	targets  []string
	open     []net.Conn
	turn     int
}

// AnyPort is the URL that makes a switch choose its own port.
const AnyPort = "http://127.0.0.1:0"

// NewSwitch listens at the URL. It has no targets yet.
func NewSwitch(url string) (*Switch, error) {
	listener, err := net.Listen("tcp", Address(url))
	if err != nil {
		return nil, err
	}
	s := &Switch{URL: "http://" + listener.Addr().String(), listener: listener}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			s.connect(client)
		}
	}()
	return s, nil
}

// Address returns the host and port of a member's URL.
func Address(url string) string {
	_, address, _ := strings.Cut(url, "://")
	return address
}

func (s *Switch) connect(client net.Conn) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for range s.targets {
		s.turn++
		member, err := net.Dial("tcp", Address(s.targets[s.turn%len(s.targets)]))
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

// LeadTo sends new connections to these URLs. Without URLs, they fail.
func (s *Switch) LeadTo(urls ...string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.drop()
	s.targets = urls
}

// Drop closes the open connections, and keeps the targets.
func (s *Switch) Drop() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.drop()
}

func (s *Switch) drop() {
	for _, connection := range s.open {
		connection.Close()
	}
	s.open = nil
}

// Close stops listening and closes all connections.
func (s *Switch) Close() {
	s.listener.Close()
	s.LeadTo()
}
