package tenants

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

const (
	// agentHeap is half of an injected agent's default memory limit.
	agentHeap   = "-Xmx256m"
	commandHeap = "-Xmx96m"
	// agentLimit is how long the second service may wait. A new agent may have to read 230 MB.
	agentLimit = time.Minute
)

// registry is one member with authentication, and the clients root and b.
type registry struct {
	endpoint, dir string
	root, b       *client
}

func startRegistry(t *testing.T) *registry {
	must(t, require(*server != "" && *old != "", "name the executables with -server and -old"), "start")
	dir, err := os.MkdirTemp(*logs, "registry")
	must(t, err, "create a directory")
	c, err := local.New(*server, dir, 1, "--bcrypt-cost=4", "--auth-token-ttl=86400")
	must(t, err, "place the member")
	t.Cleanup(func() {
		c.KillAll()
		if t.Failed() {
			t.Logf("the logs and data are in %s", dir)
		} else {
			must(t, os.RemoveAll(dir), "remove the member")
		}
	})
	must(t, c.StartAll(local.StartLimit), "start the member")
	r, ctx := &registry{endpoint: c.Members[0].Client, dir: dir}, t.Context()
	admin, err := dial(r.endpoint)
	must(t, err, "connect")
	defer admin.Close()
	auth := pb.NewAuthClient(admin)
	// The user b has a second prefix, below which it can invent services.
	for user, prefixes := range map[string][]string{"root": nil, "a": {"services/a/", "services/c/"}, "b": {"services/b/", "services/b-"}} {
		must(t, suite.ErrorOf(auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: user, Password: passwordOf(user)})), "add a user")
		must(t, suite.ErrorOf(auth.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: user})), "add a role")
		must(t, suite.ErrorOf(auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: user, Role: user})), "grant a role")
		permit := func(kind authpb.Permission_Type, prefix string) {
			permission := &authpb.Permission{PermType: kind, Key: []byte(prefix), RangeEnd: endOf(prefix)}
			must(t, suite.ErrorOf(auth.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: user, Perm: permission})), "grant a permission")
		}
		permit(authpb.Permission_READ, "services/")
		for _, prefix := range prefixes {
			permit(authpb.Permission_READWRITE, prefix)
		}
	}
	must(t, suite.ErrorOf(auth.AuthEnable(ctx, &pb.AuthEnableRequest{})), "enable authentication")
	r.root, err = connect(ctx, r.endpoint, "root")
	must(t, err, "log in as root")
	r.b, err = connect(ctx, r.endpoint, "b")
	must(t, err, "log in as b")
	t.Cleanup(func() { _, _ = r.root.Close(), r.b.Close() })
	return r
}

func (r *registry) deleteRange(t *testing.T, from, to string) {
	must(t, suite.ErrorOf(r.root.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte(from), RangeEnd: []byte(to)})), "delete entries")
}

// leaseOf returns the lease of an instance of a, 0 if it is not registered, or -1 after an error.
func (r *registry) leaseOf(instance string) (lease int64) {
	err := within(context.Background(), func(ctx context.Context) error {
		found, err := r.root.Range(ctx, &pb.RangeRequest{Key: []byte("services/a/" + instance)})
		for _, pair := range found.GetKvs() {
			lease = pair.Lease
		}
		return err
	})
	if err != nil {
		return -1
	}
	return lease
}

// awaitLease waits until the instance is registered under any lease but this one.
func (r *registry) awaitLease(t *testing.T, instance string, not int64) (lease int64) {
	t.Helper()
	must(t, await(agentLimit, func() error {
		lease = r.leaseOf(instance)
		return require(lease > 0 && lease != not, fmt.Sprintf("its lease is %x", lease))
	}), fmt.Sprintf("register %s under another lease than %x", instance, not))
	return lease
}

func (r *registry) awaitAbsent(t *testing.T, instance string) {
	t.Helper()
	must(t, await(agentLimit, func() error { return require(r.leaseOf(instance) == 0, "it is still registered") }), "remove "+instance)
}

// asA returns a command that logs in as the user a.
func (r *registry) asA(program, heap string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, append(args, "--endpoints="+r.endpoint, "--user=a", "--password="+passwordOf("a"))...)
	cmd.Env = append(os.Environ(), "KVORUM_JVM_OPTIONS="+os.Getenv("KVORUM_JVM_OPTIONS")+" "+heap)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

func (r *registry) command(t *testing.T, program string, args ...string) (stdout, stderr string) {
	t.Helper()
	var out, warnings strings.Builder
	cmd := r.asA(program, commandHeap, append(args, "--command-timeout=1m")...)
	cmd.Stdout, cmd.Stderr = &out, &warnings
	if err := cmd.Run(); err != nil {
		t.Fatalf("kvorum %v: %v: %.500s %.500s", args, err, warnings.String(), out.String())
	}
	return out.String(), warnings.String()
}

type agent struct {
	*local.Member
	dns, metrics string
}

func registering(instance, address string) []string {
	return []string{"--register=a", "--register-name=" + instance, "--register-address=" + address, "--readiness=none"}
}

// startAgent starts an agent of the user a, which deregisters when the test ends. All but the agent
// of a-old serve DNS, because that one only has to keep its registration.
func (r *registry) startAgent(t *testing.T, program string, flags ...string) *agent {
	port, err := local.FreePorts(3)
	must(t, err, "find ports")
	at := func(i int) string { return fmt.Sprint("127.0.0.1:", port+i) }
	a := &agent{dns: at(1), metrics: "http://" + at(2), Member: &local.Member{Name: "the agent", LogTo: filepath.Join(r.dir, fmt.Sprint("agent-", port, ".log"))}}
	args := append([]string{"agent", "--listen-client-urls=http://" + at(0), "--listen-metrics-urls=" + a.metrics, "--control-socket=" + a.LogTo + ".sock"}, flags...)
	if !slices.Contains(flags, "--register-name=a-old") {
		args = append(args, "--dns-listen="+a.dns)
	}
	must(t, a.Run(r.asA(program, agentHeap, args...)), "start an agent")
	t.Cleanup(func() { _ = a.Stop(settleLimit) })
	return a
}

// await fails at once if the agent exits.
func (a *agent) await(t *testing.T, action string, check func() error) {
	t.Helper()
	defer func(begin time.Time) {
		if took := time.Since(begin); took > time.Second {
			t.Logf("it took %v to %s", took.Round(100*time.Millisecond), action)
		}
	}(time.Now())
	must(t, await(agentLimit, func() error {
		if !a.Running() {
			t.Fatalf("cannot %s, because the agent has exited: %s", action, a.Tail())
		}
		return check()
	}), action+" (see "+a.LogTo+")")
}

// awaitAddresses waits until DNS has exactly these addresses, which must be sorted.
func (a *agent) awaitAddresses(t *testing.T, service string, wanted ...string) {
	t.Helper()
	resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, a.dns)
	}}
	a.await(t, "resolve "+service, func() error {
		found, err := resolver.LookupHost(t.Context(), service+".services.kvorum.local.")
		if failure := new(net.DNSError); err != nil && !(errors.As(err, &failure) && failure.IsNotFound) {
			return err
		}
		slices.Sort(found)
		return require(slices.Equal(found, wanted), fmt.Sprintf("it has %v instead of %v", found, wanted))
	})
}

func (a *agent) awaitMetric(t *testing.T, name string, holds func(int) bool) {
	t.Helper()
	a.await(t, "get the expected "+name, func() error {
		value, err := local.Metric(a.metrics, name, callLimit)
		return cmp.Or(err, require(holds(int(value)), fmt.Sprint("it is ", value)))
	})
}

func (a *agent) awaitLog(t *testing.T, text string) {
	t.Helper()
	a.await(t, "find a warning", func() error {
		return require(strings.Contains(a.Log(), text), "no line has "+text)
	})
}
