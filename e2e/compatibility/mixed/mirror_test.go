package mixed

import (
	"errors"
	"flag"
	"fmt"
	"math/rand"
	"os/exec"
	"sort"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/local"
)

var (
	mirrorSeed     = flag.Int64("mirror-seed", 1, "the seed of the transactions for the exact mirror")
	mirrorRequests = flag.Int("mirror-requests", 200, "the number of those transactions")
)

// mirrored checks that an exact mirror brings a new etcd to the history that write gives a Kvorum member.
func mirrored(t *testing.T, write func(*clientv3.Client)) {
	// Only etcd's limit is under test, so the source must accept all that etcd does.
	from, to := running(t, *server, 1, "--max-request-bytes=1600000"), running(t, etcd(), 1)
	write(login(t, "root", from.Members...))
	cmd, log := mirror(t, from, to, "--until-caught-up")
	if err := cmd.Run(); err != nil {
		t.Fatalf("%v: %s", err, log.Tail())
	}
	if want, got := historyHash(t, from.Members[0]), historyHash(t, to.Members[0]); got != want {
		t.Fatalf("etcd has the hash %d instead of %d", got, want)
	}
}

func historyHash(t *testing.T, m *local.Member) uint32 {
	t.Helper()
	response, err := login(t, "root", m).HashKV(t.Context(), m.Client, 0)
	must(t, err)
	return response.Hash
}

func commitOps(t *testing.T, client *clientv3.Client, operations ...clientv3.Op) {
	t.Helper()
	_, err := client.Txn(t.Context()).Then(operations...).Commit()
	must(t, err)
}

// nestedOps makes one operation for each number, in nested transactions that fit --max-txn-ops.
func nestedOps(first, count int, operation func(int) clientv3.Op) clientv3.Op {
	if count == 1 {
		return operation(first)
	}
	var parts []clientv3.Op
	for done, step := 0, (count+19)/20; done < count; done += step {
		parts = append(parts, nestedOps(first+done, min(step, count-done), operation))
	}
	return clientv3.OpTxn(nil, parts, nil)
}

// transactionSource draws operations on a few hundred keys. Some of its transactions are illegal.
type transactionSource struct {
	*rand.Rand
	lease clientv3.LeaseID
}

func (s *transactionSource) key(n int) string { return fmt.Sprintf("k%03d", n) }

func (s *transactionSource) put(n int) clientv3.Op {
	return clientv3.OpPut(s.key(n), fmt.Sprint(s.Intn(3)), clientv3.WithLease(s.lease*clientv3.LeaseID(s.Intn(2))))
}

func (s *transactionSource) operations(depth int) []clientv3.Op {
	operations := make([]clientv3.Op, 1+s.Intn(4))
	for i := range operations {
		switch n, kind := s.Intn(400), s.Intn(6+2*depth); kind {
		case 0, 1:
			operations[i] = s.put(n)
		case 2:
			operations[i] = nestedOps(n, 1+s.Intn(300), s.put)
		case 3:
			operations[i] = clientv3.OpDelete(s.key(n))
		case 4:
			operations[i] = clientv3.OpDelete(s.key(n), clientv3.WithRange(s.key(n+s.Intn(150))))
		case 5:
			operations[i] = clientv3.OpDelete(s.key(n+s.Intn(200)), clientv3.WithFromKey())
		default:
			exists := clientv3.Compare(clientv3.Version(s.key(n)), ">", 0)
			operations[i] = clientv3.OpTxn([]clientv3.Cmp{exists}, s.operations(depth-1), s.operations(0))
		}
	}
	return operations
}

func TestExactMirrorCarriesRandomTransactions(t *testing.T) {
	t.Logf("-mirror-seed %d", *mirrorSeed)
	mirrored(t, func(client *clientv3.Client) {
		put, fromKey := clientv3.OpPut("zz", "1"), clientv3.OpDelete("z", clientv3.WithFromKey())
		commitOps(t, client, put, fromKey)
		commitOps(t, client, put)
		commitOps(t, client, fromKey, put, fromKey)

		source := transactionSource{Rand: rand.New(rand.NewSource(*mirrorSeed))}
		for legal := 0; legal < *mirrorRequests; {
			if source.lease == 0 {
				lease, err := client.Grant(t.Context(), longTTL)
				must(t, err)
				source.lease = lease.ID
			}
			_, err := client.Txn(t.Context()).Then(source.operations(2)...).Commit()
			if !errors.Is(err, rpctypes.ErrDuplicateKey) {
				must(t, err)
				legal++
			}
			if source.Intn(40) == 0 {
				_, err := client.Revoke(t.Context(), source.lease)
				must(t, err)
				source.lease = 0
			}
		}
	})
}

func TestExactMirrorCarriesRevisionsAtTheLimitsOfARequest(t *testing.T) {
	mirrored(t, func(client *clientv3.Client) {
		// These are more operations than two levels of transactions hold, and then many separate ranges.
		key := func(n int) string { return fmt.Sprintf("many/%05d", n) }
		commitOps(t, client, nestedOps(0, 6000, func(n int) clientv3.Op { return clientv3.OpPut(key(n), "") }))
		commitOps(t, client, nestedOps(0, 150, func(n int) clientv3.Op {
			return clientv3.OpDelete(key(40*n), clientv3.WithRange(key(40*n+37)))
		}))

		// Small requests make a few very large events.
		large := strings.Repeat("x", 1100<<10)
		lease, err := client.Grant(t.Context(), longTTL)
		must(t, err)
		for n := range 3 {
			commitOps(t, client, clientv3.OpPut(fmt.Sprint("value/", n), large))
			commitOps(t, client, clientv3.OpPut(fmt.Sprint("long/", n, "a", large), ""))
			commitOps(t, client, clientv3.OpPut(fmt.Sprint("long/", n, "b", large), "", clientv3.WithLease(lease.ID)))
		}
		commitOps(t, client, nestedOps(0, 3, func(n int) clientv3.Op {
			return clientv3.OpPut(fmt.Sprint("value/", n), "", clientv3.WithIgnoreValue())
		}))
		_, err = client.Revoke(t.Context(), lease.ID)
		must(t, err)
		commitOps(t, client, clientv3.OpDelete("long/", clientv3.WithPrefix()))

		// This finds the largest put that etcd accepts. Its request ids vary by up to two bytes in length.
		probe := login(t, "root", running(t, etcd(), 1).Members...)
		value := func(less int) string { return strings.Repeat("x", 1536<<10-less) }
		less := sort.Search(64, func(less int) bool {
			_, err := probe.Put(t.Context(), "largest", value(less))
			return err == nil
		})
		_, err = client.Put(t.Context(), "largest", value(less+2))
		must(t, err)
	})
}

func TestExactMirrorExplainsThatItCannotFollowAForcedPromotion(t *testing.T) {
	old := running(t, etcd(), 1)
	standby := standbyOf(t, 1, old.Members[0])
	awaitState(t, standby.Members[0], "following")
	commandPrints(t, standby.Members[0], "promoted", "promote", "--force")
	cmd, log := mirror(t, standby, old, "--until-caught-up")
	if err := cmd.Run(); err == nil || !strings.Contains(log.Log(), "promoted with --force") || !strings.Contains(log.Log(), "restore the destination") {
		t.Fatalf("%v: %s", err, log.Tail())
	}
}

func TestStandbyReplacesEtcdWithV2KeysOnlyOnRequestAsAMirrorDoes(t *testing.T) {
	if !strings.Contains(run(t, etcd(), "--version"), "etcd Version: 3.5.") {
		return // Later versions have no v2 API.
	}
	old := running(t, etcd(), 1, "--enable-v2")
	run(t, "curl", "-fsS", "-X", "PUT", old.Members[0].Client+"/v2/keys/flannel/config", "-d", "value=1")
	const refusal = "such as /flannel/config"

	to := running(t, *server, 1)
	for _, mode := range []string{"--exact", "--prefix=a/"} {
		args := []string{"mirror", mode, "--until-caught-up", "--source", old.Members[0].Client, "--destination", to.Members[0].Client}
		if out, err := exec.CommandContext(t.Context(), *server, args...).CombinedOutput(); err == nil || !strings.Contains(string(out), refusal) {
			t.Fatalf("the mirror with %s was not refused: %v\n%s", mode, err, out)
		}
	}
	run(t, *server, "mirror", "--drop-v2-keys", "--until-caught-up", "--source", old.Members[0].Client, "--destination", to.Members[0].Client)

	// The operator can set only the member's option.
	asked, configured := standbyOf(t, 1, old.Members[0]).Members[0], standbyOf(t, 1, old.Members[0], "--drop-v2-keys").Members[0]
	awaitState(t, asked, "following")
	awaitState(t, configured, "following")
	commandFails(t, asked, refusal, "promote")
	commandPrints(t, asked, "promoted", "promote", "--drop-v2-keys")
	commandPrints(t, configured, "promoted", "promote")
}

func TestMirrorThroughANamespaceProxyCopiesNothingIntoItsSource(t *testing.T) {
	m := runningEtcd(t, newCluster(t, 1))
	port, err := local.FreePort()
	must(t, err)
	address := fmt.Sprintf("127.0.0.1:%d", port)
	proxy := exec.CommandContext(t.Context(), etcd(), "grpc-proxy", "start", "--endpoints", m.Client, "--listen-addr", address,
		"--namespace", "copy/", "--data-dir", t.TempDir())
	must(t, proxy.Start())
	t.Cleanup(func() { _ = proxy.Wait() })
	run(t, "curl", "-s", "--retry", "60", "--retry-delay", "1", "--retry-connrefused", "http://"+address+"/health")

	out, err := exec.CommandContext(t.Context(), *server, "mirror", "--until-caught-up", "--source", m.Client, "--destination", "http://"+address).CombinedOutput()

	if err == nil || !strings.Contains(string(out), "would feed its own source") {
		t.Fatalf("the mirror was not refused: %v\n%s", err, out)
	}
	if keys := strings.TrimSpace(etcdctl(t, m, "get", "", "--prefix", "--keys-only")); keys != "key" {
		t.Fatalf("the source has these keys:\n%s", keys)
	}
}
