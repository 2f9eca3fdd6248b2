package disasters

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"kvorum.io/e2e/harness/local"
)

// A site is one cluster, with the switches in front of its ports.
type site struct {
	*connection // to any member
	cluster     *local.Cluster
	nodes       []*node
	etcd        bool
	flags       []string
	// sourceFlags make the site follow whatever link leads to.
	sourceFlags []string
	link        *local.Switch
	balancer    *local.Switch
	repository  *repository

	// processes guards the starts and kills, because interruptions have their own goroutine.
	processes sync.Mutex
}

type node struct {
	*local.Member
	client *connection
	// peers listens on the advertised peer URL, and leads to listenURL.
	peers     *local.Switch
	listenURL string
	expected  bool // to be running
}

func (w *world) newSwitch(url string) *local.Switch {
	s, err := local.NewSwitch(url)
	w.must(err)
	w.t.Cleanup(s.Close)
	return s
}

// newSite prepares a cluster without starting it.
func (w *world) newSite(name string, etcd bool, members int) *site {
	program := w.program
	if etcd {
		program = filepath.Join(*peers, "etcd")
	}
	cluster, err := local.New(program, filepath.Join(w.dir, w.unique(name)), members)
	w.must(err)
	s := &site{cluster: cluster, etcd: etcd, link: w.newSwitch(local.AnyPort), balancer: w.newSwitch(local.AnyPort), repository: w.newRepository(),
		flags: []string{"--bcrypt-cost=4", fmt.Sprint("--max-txn-ops=", keysPerTxn), fmt.Sprint("--quota-backend-bytes=", w.quotaBytes())}}
	s.connection = w.connect(s.balancer.URL)
	for _, m := range cluster.Members {
		s.nodes = append(s.nodes, w.newNode(m))
	}
	s.balancer.LeadTo(s.urls()...)
	w.sites = append(w.sites, s)
	w.t.Cleanup(cluster.KillAll)
	return s
}

func (w *world) newNode(m *local.Member) *node {
	port, err := local.FreePort()
	w.must(err)
	n := &node{Member: m, client: w.connect(m.Client), peers: w.newSwitch(m.Peer), listenURL: fmt.Sprint("http://127.0.0.1:", port)}
	n.peers.LeadTo(n.listenURL)
	return n
}

func (s *site) String() string { return filepath.Base(s.cluster.Dir) }

func (s *site) urls() (urls []string) {
	for _, n := range s.nodes {
		urls = append(urls, n.Client)
	}
	return urls
}

func (s *site) endpoints() string { return strings.Join(s.urls(), ",") }

func (s *site) initialCluster() string {
	var members []string
	for _, n := range s.nodes {
		members = append(members, n.Name+"="+n.Peer)
	}
	return strings.Join(members, ",")
}

// start does not wait until the members serve.
func (s *site) start(nodes ...*node) (err error) {
	s.processes.Lock()
	defer s.processes.Unlock()
	for _, n := range nodes {
		s.cluster.Extra = slices.Concat(s.flags, s.sourceFlags, []string{"--listen-peer-urls", n.listenURL})
		err = errors.Join(err, s.cluster.Start(n.Member))
		n.expected = true
	}
	return err
}

func (s *site) kill(nodes ...*node) {
	s.processes.Lock()
	defer s.processes.Unlock()
	for _, n := range nodes {
		n.expected = false
		n.Kill()
		n.client.logOut()
	}
	s.logOut()
}

func (s *site) crash(nodes []*node) error {
	s.kill(nodes...)
	return s.start(nodes...)
}

// wipe kills all members and empties their disks. They found a cluster when they start again.
func (s *site) wipe() (err error) {
	s.kill(s.nodes...)
	for _, n := range s.nodes {
		err = errors.Join(err, os.RemoveAll(n.Dir))
	}
	s.cluster.Founding(s.initialCluster())
	return err
}

// retire kills all members for good.
func (s *site) retire() {
	s.kill(s.nodes...)
	s.Close()
	for _, n := range s.nodes {
		n.client.Close()
	}
}

// copyDisks takes a crash-consistent copy of all disks, and restarts the members.
func (s *site) copyDisks() (err error) {
	s.kill(s.nodes...)
	for _, n := range s.nodes {
		err = errors.Join(err, os.CopyFS(n.Dir+".copy", os.DirFS(n.Dir)))
	}
	return errors.Join(err, s.start(s.nodes...))
}

// rollBackDisks restarts all members on the copies.
func (s *site) rollBackDisks() error {
	err := s.wipe()
	for _, n := range s.nodes {
		err = errors.Join(err, os.Rename(n.Dir+".copy", n.Dir))
	}
	s.repository.forked = true
	return errors.Join(err, s.start(s.nodes...))
}

func (s *site) unexpectedExit() error {
	s.processes.Lock()
	defer s.processes.Unlock()
	for _, n := range s.nodes {
		if n.expected && !n.Running() {
			return fmt.Errorf("%s of %v has exited: %s", n.Name, s, n.Tail())
		}
	}
	return nil
}
