package mixed

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"
)

const mixedCluster = "members of etcd and Kvorum cannot form one cluster"

// withPeerTLS makes all members require a certificate of each other.
func withPeerTLS(t *testing.T, c *local.Cluster) {
	t.Helper()
	ca := local.NewAuthority("peers")
	certificate, key := ca.Issue("peer", "127.0.0.1", time.Now().Add(time.Hour))
	caFile, certFile, keyFile := filepath.Join(c.Dir, "ca.crt"), filepath.Join(c.Dir, "peer.crt"), filepath.Join(c.Dir, "peer.key")
	for file, content := range map[string][]byte{caFile: ca.PEM, certFile: certificate, keyFile: key} {
		must(t, os.WriteFile(file, content, 0o600))
	}
	for _, m := range c.Members {
		m.Peer = strings.Replace(m.Peer, "http:", "https:", 1)
	}
	c.Founding(strings.ReplaceAll(c.Initial(), "http:", "https:"))
	c.Extra = []string{"--peer-cert-file", certFile, "--peer-key-file", keyFile,
		"--peer-trusted-ca-file", caFile, "--peer-client-cert-auth"}
}

func withAndWithoutTLS(t *testing.T, test func(*testing.T, *local.Cluster)) {
	t.Run("plaintext", func(t *testing.T) { test(t, newCluster(t, 3)) })
	t.Run("mTLS", func(t *testing.T) {
		c := newCluster(t, 3)
		withPeerTLS(t, c)
		test(t, c)
	})
}

func TestAMemberAmongEtcdPeersIsRefused(t *testing.T) {
	withAndWithoutTLS(t, func(t *testing.T, c *local.Cluster) {
		serve(t, c, etcd(), c.Members...)
		m, other := c.Members[0], c.Members[1]
		etcdctl(t, m, "put", "key", "value")
		snapshot := filepath.Join(c.Dir, "snapshot.db")
		etcdctl(t, m, "snapshot", "save", snapshot)

		must(t, m.Stop(limit))
		refusedUnchanged(t, c, m, mixedCluster, "Move all members together")

		wipe(t, m)
		refused(t, c, *server, m, mixedCluster, "etcd runs at "+other.Peer)

		wipe(t, m)
		run(t, *server, append([]string{"import", snapshot}, c.Identity(m)...)...)
		refused(t, c, *server, m, mixedCluster)

		wipe(t, m)
		c.Joining(c.Initial())
		refused(t, c, *server, m, mixedCluster)
		hasKey(t, other)
	})
}

func TestAFounderStopsWhenEtcdComesUpLater(t *testing.T) {
	withAndWithoutTLS(t, func(t *testing.T, c *local.Cluster) {
		m := c.Members[0]
		start(t, c, *server, m)
		awaitLogged(t, m, "now serving peer/client/metrics")
		start(t, c, etcd(), c.Members[1])
		awaitFailure(t, m, mixedCluster)
		refused(t, c, *server, m, mixedCluster)
	})
}

func TestEtcdAmongKvorumPeersIsRefusedAndStopsNobody(t *testing.T) {
	c := newCluster(t, 3)
	serve(t, c, *server, c.Members...)
	stray, other := c.Members[0], c.Members[1]
	etcdctl(t, other, "put", "key", "value")
	// etcd exits before its first Raft request if the cluster that it joins has no version yet.
	awaitLogged(t, other, "set initial cluster version")

	wipe(t, stray)
	refused(t, c, etcd(), stray, "has already been bootstrapped")

	wipe(t, stray)
	c.Joining(c.Initial())
	start(t, c, etcd(), stray)
	awaitLogged(t, other, "etcd runs at "+stray.Peer)
	other.Kill()
	serve(t, c, *server, other)
	hasKey(t, other)
}
