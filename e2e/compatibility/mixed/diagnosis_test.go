package mixed

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

type diagnosis struct {
	Causes []struct {
		Kind  string
		Names []string
	}
}

func (d diagnosis) list() (all []string) {
	for _, cause := range d.Causes {
		all = append(all, cause.Kind+" "+strings.Join(slices.Sorted(slices.Values(cause.Names)), " "))
	}
	slices.Sort(all)
	return all
}

func postJSON(t *testing.T, m *local.Member, path, token, body string, into any) {
	t.Helper()
	request, err := http.NewRequestWithContext(suite.Within(limit), http.MethodPost, m.Client+"/v3/"+path, strings.NewReader(body))
	must(t, err)
	if token != "" {
		request.Header.Set("Authorization", token)
	}
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s", path, response.Status)
	}
	must(t, json.NewDecoder(response.Body).Decode(into))
}

func causes(t *testing.T, m *local.Member, token string) []string {
	var response struct{ Diagnosis diagnosis }
	postJSON(t, m, "kvorum/load/top", token, `{"diagnose":true}`, &response)
	return response.Diagnosis.list()
}

// awaitCauses waits for exactly these causes, and checks what kvorum status then says about them.
func awaitCauses(t *testing.T, m *local.Member, text string, want ...string) {
	t.Helper()
	must(t, suite.Poll(fmt.Sprint(want), limit, 500*time.Millisecond, func() error {
		if got := causes(t, m, ""); !slices.Equal(got, want) {
			return fmt.Errorf("the causes are %v", got)
		}
		return nil
	}))
	statusSays(t, m, text)
}

func statusSays(t *testing.T, m *local.Member, text string, flags ...string) {
	t.Helper()
	command := exec.CommandContext(suite.Within(limit), *server, append([]string{"status", "--endpoints", m.Client, "--command-timeout=60s"}, flags...)...)
	var warnings bytes.Buffer
	command.Stderr = &warnings
	table, err := command.Output()
	said := strings.Join(regexp.MustCompile(`slow: .*`).FindAllString(warnings.String(), -1), "\n")
	t.Log(said)
	if err != nil || bytes.Count(table, []byte("\n")) != 2 || !regexp.MustCompile(text).MatchString(said) {
		t.Fatalf("kvorum status does not say %q: %v\n%s%s", text, err, table, &warnings)
	}
}

// repeat sends requests until the test ends.
func repeat(t *testing.T, workers int, pause time.Duration, request func(context.Context)) {
	var all sync.WaitGroup
	t.Cleanup(all.Wait)
	for range workers {
		all.Go(func() {
			for suite.Pause(t.Context(), pause) == nil {
				request(t.Context())
			}
		})
	}
}

// throttle gives the member 5% of a core, and kills it when the test ends.
func throttle(t *testing.T, m *local.Member) {
	own, err := os.ReadFile("/proc/self/cgroup")
	must(t, err)
	parent, file := "/sys/fs/cgroup", "cpu.max"
	if v1 := regexp.MustCompile(`(?m)^\d+:cpu(?:,cpuacct)?:(.*)$`).FindSubmatch(own); v1 != nil {
		parent, file = "/sys/fs/cgroup/cpu"+string(v1[1]), "cpu.cfs_quota_us"
	}
	group, err := os.MkdirTemp(parent, "kvorum-test-")
	must(t, err)
	t.Cleanup(func() {
		m.Kill()
		must(t, os.Remove(group))
	})
	must(t, os.WriteFile(filepath.Join(group, file), []byte("5000"), 0))
	must(t, os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte(strconv.Itoa(m.Pid())), 0))
}

func TestDiagnosisNamesEachCause(t *testing.T) {
	c := newCluster(t, 3)
	asked, faulty := c.Members[0], c.Members[2]
	c.Extra = append(c.Extra, "--initial-cluster-wait-for-all=false")
	serve(t, c, *server, c.Members[:2]...)
	client, err := c.Client(asked)
	must(t, err)
	t.Cleanup(func() { client.Close() })
	repeat(t, 1, 100*time.Millisecond, func(ctx context.Context) { _, _ = client.Put(ctx, "key", "value") })
	restart := func(t *testing.T, env ...string) {
		faulty.Kill()
		must(t, c.Start(faulty, env...))
		must(t, faulty.AwaitHealthy(local.StartLimit))
	}

	t.Run("healthy", func(t *testing.T) {
		restart(t)
		must(t, suite.Poll("12 round trips to each peer", limit, time.Second, func() error {
			if n := scrape(t, faulty)[`etcd_network_peer_round_trip_time_seconds_bucket{le="+Inf"}`]; n < 24 {
				return fmt.Errorf("there are %v", n)
			}
			return nil
		}))
		statusSays(t, asked, "^$")
	})
	t.Run("cpu", func(t *testing.T) {
		throttle(t, faulty)
		repeat(t, 1, 0, func(context.Context) { _, _ = local.Get(faulty.Client+"/metrics", limit) })
		awaitCauses(t, asked, `^slow: m2 is throttled in \d+% .*CPU limit.$`, "cpu m2")
	})
	t.Run("disk", func(t *testing.T) {
		restart(t, "KVORUM_FAIL_POINT=raft.log.before-sync:120ms")
		awaitCauses(t, asked, `fsyncs of m2 take \d+ ms`, "disk m2")
		out, err := exec.CommandContext(suite.Within(limit), *server, "status", "--endpoints", asked.Client, "-w", "json").Output()
		must(t, err)
		var rows []struct{ Diagnosis diagnosis }
		must(t, json.Unmarshal(out, &rows))
		if !slices.Equal(rows[0].Diagnosis.list(), []string{"disk m2"}) {
			t.Fatalf("the JSON lacks the disk: %s", out)
		}
	})
	t.Run("gc", func(t *testing.T) {
		restart(t, "KVORUM_JVM_OPTIONS=-XX:+UseG1GC -XX:G1PeriodicGCInterval=50 -XX:-G1PeriodicGCInvokesConcurrent")
		defer faulty.Kill()
		awaitCauses(t, asked, `m2 pauses for garbage collection \d+%`, "gc m2")
	})
	t.Run("link", func(t *testing.T) {
		restart(t)
		defer faulty.Kill()
		proxy := delayed(t, &local.Member{Client: faulty.Peer}, 200*time.Millisecond)
		status, err := client.Status(t.Context(), faulty.Client)
		must(t, err)
		must(t, suite.ErrorOf(client.MemberUpdate(t.Context(), status.Header.MemberId, []string{proxy.Client})))
		awaitCauses(t, asked, `^(slow: A round trip between .*m2.* takes \d+ ms.*\n?){2}$`, "link m0 m2", "link m1 m2")
	})
	t.Run("client", func(t *testing.T) { floodAsOneUser(t, asked, client) })
}

func floodAsOneUser(t *testing.T, m *local.Member, admin *clientv3.Client) {
	ctx := t.Context()
	must(t, suite.ErrorOf(admin.Put(ctx, "large", strings.Repeat("x", 500_000))))
	for _, user := range []string{"root", "batch", "shop"} {
		must(t, suite.ErrorOf(admin.UserAdd(ctx, user, user)))
		must(t, suite.ErrorOf(admin.RoleAdd(ctx, user)))
		must(t, suite.ErrorOf(admin.UserGrantRole(ctx, user, user)))
	}
	must(t, suite.ErrorOf(admin.RoleGrantPermission(ctx, "batch", "large", "", clientv3.PermissionType(clientv3.PermReadWrite))))
	must(t, suite.ErrorOf(admin.AuthEnable(ctx)))
	token := func(user string) string {
		response, err := admin.Authenticate(ctx, user, user)
		must(t, err)
		return response.Token
	}
	root, shop, batch := token("root"), token("shop"), login(t, "batch", m)
	// One burst after another, so that the member has a queue on a machine of any speed.
	repeat(t, 1, time.Second, func(ctx context.Context) {
		_ = suite.InParallel(200, 200, func(int) error { return suite.ErrorOf(batch.Get(ctx, "large")) })
	})
	if !suite.Eventually(limit, 500*time.Millisecond, func() bool { return slices.Contains(causes(t, m, root), "client batch") }) {
		t.Fatal(run(t, *server, "top", "--endpoints", m.Client, "--user=root:root"))
	}
	if got := fmt.Sprint(causes(t, m, shop)); strings.Contains(got, "client") {
		t.Fatalf("another user sees %s", got)
	}
	statusSays(t, m, `^slow: The client batch causes \d+% of the load`, "--user=root:root")
}

func TestDiagnosisIsAbsentWithEtcd(t *testing.T) {
	c := newCluster(t, 1)
	serve(t, c, etcd(), c.Members...)
	statusSays(t, c.Members[0], "^$")
}

func TestDiagnosisWorksBesideAnOlderMember(t *testing.T) {
	if *previous == "" {
		t.Skip("-previous is not given")
	}
	c := newCluster(t, 2)
	old, slow := c.Members[0], c.Members[1]
	must(t, c.Start(slow, "KVORUM_FAIL_POINT=raft.log.before-sync:120ms"))
	serve(t, c, *previous, old)
	must(t, slow.AwaitHealthy(local.StartLimit))
	client, err := c.Client(old)
	must(t, err)
	t.Cleanup(func() { client.Close() })
	repeat(t, 1, 100*time.Millisecond, func(ctx context.Context) { _, _ = client.Put(ctx, "key", "value") })
	awaitCauses(t, slow, "fsyncs of m1", "disk m1")
	if out := run(t, *server, "status", "--endpoints", old.Client+","+slow.Client); !strings.Contains(out, "fsyncs of m1") {
		t.Fatalf("the first endpoint hides the diagnosis: %s", out)
	}
}
