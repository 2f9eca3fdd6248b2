package mixed

import (
	"context"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/pkg/v3/proxy"
	"go.uber.org/zap"

	"kvorum.io/e2e/harness/local"
)

// The proxy of etcd's test framework queues an error for each connection that it cannot forward. Nobody reads that
// queue, and once it is full the proxy never accepts a connection again.
func TestAReplacedMemberJoinsBehindEtcdsProxy(t *testing.T) {
	t.Run("as in etcd's robustness tests", func(t *testing.T) { replaceBehindProxy(t, false) })
	t.Run("with a full error queue", func(t *testing.T) { replaceBehindProxy(t, true) })
}

func replaceBehindProxy(t *testing.T, fillQueue bool) {
	c := newCluster(t, 3)
	withPeerTLS(t, c)
	flags := append([]string{"--snapshot-count=10", "--max-wals=1"}, c.Extra...)
	proxies := map[*local.Member]proxy.Server{}
	startBehindProxy := func(m *local.Member) {
		listen := strings.Replace(proxies[m].To(), "tcp:", "https:", 1)
		c.Extra = append([]string{"--listen-peer-urls", listen}, flags...)
		start(t, c, *server, m)
	}
	for _, m := range c.Members {
		proxies[m] = newProxy(t, m)
		startBehindProxy(m)
	}
	firstWALFile := map[*local.Member]string{}
	for _, m := range c.Members {
		must(t, m.AwaitHealthy(limit))
		files, err := filepath.Glob(filepath.Join(m.Dir, "member", "log", "0*"))
		must(t, err)
		firstWALFile[m] = files[0]
	}
	replaced, other := c.Members[2], c.Members[0]
	queue := proxies[replaced].Error()
	defer func() { t.Logf("the proxy has queued %d of %d errors", len(queue), cap(queue)) }()
	client, err := c.Client(other)
	must(t, err)
	defer client.Close()
	etcdctl(t, other, "put", "key", "value")
	ctx, cancel := context.WithTimeout(t.Context(), 3*limit)
	defer cancel()
	go func() {
		for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			_, _ = client.Put(ctx, "load", "")
		}
	}()

	// These values fill the first WAL files. The members delete those at the checkpoint that follows the compaction.
	var revision int64
	for range 16 {
		put, err := client.Put(ctx, "large", strings.Repeat("x", 200_000))
		must(t, err)
		revision = put.Header.Revision
	}
	_, err = client.Compact(ctx, revision)
	must(t, err)
	for _, m := range c.Members {
		await(t, m, "the truncation of the WAL", func() bool {
			_, err := os.Stat(firstWALFile[m])
			return os.IsNotExist(err)
		})
	}

	status, err := client.Status(ctx, replaced.Client)
	must(t, err)
	// Both changes are refused until the members have been connected for five seconds.
	await(t, other, "the removal", func() bool {
		_, err := client.MemberRemove(ctx, status.Header.MemberId)
		return err == nil || strings.Contains(err.Error(), "member not found")
	})
	wipe(t, replaced)
	await(t, other, "the addition", func() bool {
		_, err := client.MemberAdd(ctx, []string{replaced.Peer})
		return err == nil || strings.Contains(err.Error(), "Peer URLs already exists")
	})
	for i := 0; fillQueue && i <= cap(queue); i++ {
		connection, err := net.Dial("tcp", strings.TrimPrefix(replaced.Peer, "https://"))
		must(t, err)
		connection.Close()
	}
	c.Joining(c.Initial())
	startBehindProxy(replaced)
	must(t, replaced.AwaitHealthy(limit))
	hasKey(t, replaced)
	awaitLogged(t, replaced, "applied snapshot")
}

// newProxy listens on the member's advertised peer URL and forwards to a free port.
func newProxy(t *testing.T, m *local.Member) proxy.Server {
	t.Helper()
	from, err := url.Parse(m.Peer)
	must(t, err)
	port, err := local.FreePort()
	must(t, err)
	to := url.URL{Scheme: "https", Host: net.JoinHostPort("127.0.0.1", strconv.Itoa(port))}
	server := proxy.NewServer(proxy.ServerConfig{Logger: zap.NewNop(), From: *from, To: to})
	select {
	case <-server.Ready():
	case err := <-server.Error():
		t.Fatal(err)
	}
	// Close waits for the forwarded connections, which end with the members.
	t.Cleanup(func() { go server.Close() })
	return server
}
