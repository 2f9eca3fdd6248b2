package mixed

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"
)

const mixedCluster = "members of etcd and Kvorum cannot form one cluster"

// withPeerTLS makes all members require one self-signed certificate of each other.
func withPeerTLS(t *testing.T, c *local.Cluster) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "peer"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	certFile, keyFile := filepath.Join(c.Dir, "peer.crt"), filepath.Join(c.Dir, "peer.key")
	must(t, os.WriteFile(certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), 0o600))
	must(t, os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600))
	for _, m := range c.Members {
		m.Peer = strings.Replace(m.Peer, "http:", "https:", 1)
	}
	c.Founding(strings.ReplaceAll(c.Initial(), "http:", "https:"))
	c.Extra = []string{"--peer-cert-file", certFile, "--peer-key-file", keyFile,
		"--peer-trusted-ca-file", certFile, "--peer-client-cert-auth"}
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
