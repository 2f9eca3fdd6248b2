package tenants

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

const (
	memberCount   = 3
	openFilesMax  = 512
	parallelCalls = 128
	cleanUpLimit  = 3 * time.Minute
)

// cluster is three members with authentication, fair shares, prefix quotas and audit logs.
type cluster struct {
	*local.Cluster
	// root has the administrator's connection to each member.
	root []*client
	// reusable says that no scenario has left anything behind.
	reusable bool
}

func startCluster(t testing.TB, extra ...string) *cluster {
	must(t, require(*server != "", "name the server's executable with -server"), "start")
	dir, err := os.MkdirTemp(*logs, "tenants")
	must(t, err, "create a directory")
	launcher := filepath.Join(dir, "launcher")
	script := fmt.Appendf(nil, "#!/bin/sh\nulimit -n %d && exec \"$SERVER\" \"$@\"\n", openFilesMax)
	must(t, os.WriteFile(launcher, script, 0o755), "write the launcher")
	members, err := local.New(launcher, dir, memberCount)
	must(t, err, "place the members")
	c := &cluster{Cluster: members, reusable: true}
	t.Cleanup(func() {
		c.KillAll()
		if t.Failed() {
			t.Logf("the logs and data are in %s", dir)
		} else {
			must(t, os.RemoveAll(dir), "remove the cluster")
		}
	})
	c.Env = []string{"SERVER=" + *server, "KVORUM_JVM_OPTIONS=" + os.Getenv("KVORUM_JVM_OPTIONS") + " -Xmx" + *heap}
	for _, m := range c.Members {
		must(t, os.Mkdir(auditDir(m), 0o755), "create a directory")
		// No token expires during a run, so a token that ends was evicted.
		c.Extra = append([]string{"--fair-shares", "--quota-backend-bytes=67108864", "--bcrypt-cost=4", "--auth-token-ttl=86400",
			"--audit-log-path=" + filepath.Join(auditDir(m), "audit.log"), "--audit-log-maxsize=16", "--audit-log-maxbackup=3"},
			slices.Concat(extra, strings.Fields(*flags))...)
		must(t, c.Start(m), "start "+m.Name)
	}
	ctx, cancel := context.WithTimeout(t.Context(), local.StartLimit)
	defer cancel()
	must(t, c.AwaitAllHealthy(ctx, local.StartLimit), "start the cluster")
	c.setUp(ctx, t)
	for _, m := range c.Members {
		root, err := connect(ctx, m.Client, "root", withoutReconnect())
		must(t, err, "log in as root")
		t.Cleanup(func() { _ = root.Close() })
		c.root = append(c.root, root)
	}
	return c
}

func (c *cluster) setUp(ctx context.Context, t testing.TB) {
	admin, err := dial(c.Members[0].Client)
	must(t, err, "connect")
	defer admin.Close()
	auth := pb.NewAuthClient(admin)
	for _, user := range []string{"root", "shop", "buggy"} {
		must(t, suite.ErrorOf(auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: user, Password: passwordOf(user)})), "add a user")
		must(t, suite.ErrorOf(auth.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: user})), "add a role")
		must(t, suite.ErrorOf(auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: user, Role: user})), "grant a role")
		if user == "root" {
			continue
		}
		own := &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: []byte(user + "/"), RangeEnd: endOf(user + "/")}
		must(t, suite.ErrorOf(auth.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: user, Perm: own})), "grant a permission")
		quota := map[string]any{"quota": map[string]any{"prefix": own.Key, "max_bytes": 8 << 20, "max_keys": 50_000}}
		// A new cluster takes quotas only after its members have agreed on a feature level.
		must(t, await(settleLimit, func() error {
			return callJSON(ctx, c.Members[0].Client+"/v3/kvorum/quota/set", "", quota, new(any))
		}), "set a quota")
	}
	must(t, suite.ErrorOf(admin.put(ctx, catalogKey, catalogBytes, 0)), "write shop's data")
	must(t, suite.ErrorOf(admin.put(ctx, smallKey, 16, 0)), "write buggy's data")
	must(t, suite.ErrorOf(admin.put(ctx, largeKey, catalogBytes, 0)), "write buggy's data")
	for i := range pageKeys + 1 {
		must(t, suite.ErrorOf(admin.put(ctx, fmt.Sprint(pagePrefix, i), 60<<10, 0)), "write buggy's data")
	}
	hash := base64.StdEncoding.EncodeToString([]byte("$2a$10$" + strings.Repeat("e", 53)))
	must(t, suite.ErrorOf(auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: jobUser})), "add a user")
	must(t, suite.ErrorOf(auth.UserChangePassword(ctx, &pb.AuthUserChangePasswordRequest{Name: jobUser, HashedPassword: hash})), "set a password that nobody knows")
	must(t, suite.ErrorOf(auth.AuthEnable(ctx, &pb.AuthEnableRequest{})), "enable authentication")
}

// fromLeader returns all members, beginning with the one that is offset places after the leader.
func (c *cluster) fromLeader(offset int) (members []*local.Member, err error) {
	err = within(context.Background(), func(ctx context.Context) error {
		for i, root := range c.root {
			state, err := pb.NewMaintenanceClient(root).Status(ctx, &pb.StatusRequest{})
			if err != nil {
				return err
			}
			if first := (i + offset) % memberCount; state.Leader == state.Header.MemberId {
				members = slices.Concat(c.Members[first:], c.Members[:first])
			}
		}
		return require(members != nil, "no member leads")
	})
	return members, err
}

func (c *cluster) checkRunning(t testing.TB) {
	for _, m := range c.Members {
		if !m.Running() {
			c.reusable = false
			t.Errorf("%s has died: %s", m.Name, m.Tail())
		}
	}
}

// cleanUp does what an administrator does after a bug: it revokes the leaked leases and compacts.
// It neither defragments nor disarms an alarm.
func (c *cluster) cleanUp(ctx context.Context, beforeCompaction func(revision int64)) error {
	ctx, cancel := context.WithTimeout(ctx, cleanUpLimit)
	defer cancel()
	root := c.root[0]
	list, err := root.LeaseLeases(ctx, &pb.LeaseLeasesRequest{})
	if err != nil {
		return err
	}
	err = suite.InParallel(parallelCalls, len(list.Leases), func(i int) error {
		if id := list.Leases[i].ID; id > chosenLeaseMax {
			if _, err := c.root[i%memberCount].LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: id}); status.Code(err) != codes.NotFound {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	revision, err := root.put(ctx, orderPrefix+"compaction", 0, 0)
	if err != nil {
		return err
	}
	beforeCompaction(revision)
	return suite.ErrorOf(root.Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: true}))
}

// callJSON uses a new connection, as a probe or a command does. A nil request makes it a GET.
func callJSON(ctx context.Context, url, token string, request, response any) (err error) {
	method, body := http.MethodGet, []byte(nil)
	if request != nil {
		method = http.MethodPost
		if body, err = json.Marshal(request); err != nil {
			return err
		}
	}
	call, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if token != "" {
		call.Header.Set("Authorization", token)
	}
	result, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(call)
	if err != nil {
		return err
	}
	defer result.Body.Close()
	if body, err = io.ReadAll(io.LimitReader(result.Body, 16<<20)); err != nil {
		return err
	}
	if result.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", result.Status, bytes.TrimSpace(body))
	}
	return json.Unmarshal(body, response)
}
