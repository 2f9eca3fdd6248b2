package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"kvorum.io/e2e/harness/local"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"kvorum.io/e2e/harness/suite"
)

const (
	mirrored = "app/"
	user     = "app"
	password = "app's password"
	rootName = "root"
	rootWord = "root's password"
)

// world is a cluster with the users root and app, of which app may read and write what begins with app/, and an agent that goes as app.
type world struct {
	server  string
	dir     string
	cluster *local.Cluster
	root    *clientv3.Client
	agent   *agent
	notes   []string
}

// agent is one process.
type agent struct {
	*local.Member
	probes  string
	clients []*clientv3.Client
}

func newWorld(server, dir, name string) (*world, error) {
	w := &world{server: server, dir: filepath.Join(dir, name)}
	var err error
	if w.cluster, err = local.New(server, filepath.Join(w.dir, "members"), 3, "--log-level", "warn", "--bcrypt-cost", "4"); err != nil {
		return w, err
	}
	if err := w.cluster.StartAll(startLimit); err != nil {
		return w, err
	}
	return w, w.users()
}

func (w *world) users() error {
	c, err := w.cluster.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), eventually)
	defer cancel()
	end := clientv3.GetPrefixRangeEnd(mirrored)
	err = suite.InOrder(
		func() error { _, err := c.UserAdd(ctx, rootName, rootWord); return err },
		func() error { _, err := c.UserGrantRole(ctx, rootName, "root"); return err },
		func() error { _, err := c.UserAdd(ctx, user, password); return err },
		func() error { _, err := c.RoleAdd(ctx, user); return err },
		func() error {
			_, err := c.RoleGrantPermission(ctx, user, mirrored, end, clientv3.PermissionType(clientv3.PermReadWrite))
			return err
		},
		func() error { _, err := c.UserGrantRole(ctx, user, user); return err },
		func() error { _, err := c.Put(ctx, "other/secret", "not for app"); return err },
		func() error { _, err := c.AuthEnable(ctx); return err },
	)
	if err != nil {
		return err
	}
	w.root, err = clientv3.New(clientv3.Config{Endpoints: w.cluster.Endpoints(), Username: rootName, Password: rootWord, DialTimeout: callLimit,
		DialKeepAliveTime: 2 * time.Second, DialKeepAliveTimeout: 2 * time.Second, Logger: zap.NewNop()})
	return err
}

// start runs the agent of this world in front of the given endpoints (default: all members) and waits until it is ready.
func (w *world) start(endpoints []string, more ...string) (*agent, error) {
	if len(endpoints) == 0 {
		endpoints = w.cluster.Endpoints()
	}
	port, err := local.FreePorts(2)
	if err != nil {
		return nil, err
	}
	secret := filepath.Join(w.dir, "password")
	if err := os.WriteFile(secret, []byte(password), 0o600); err != nil {
		return nil, err
	}
	a := &agent{probes: fmt.Sprintf("http://127.0.0.1:%d", port+1),
		Member: &local.Member{Name: "the agent", Client: fmt.Sprintf("http://127.0.0.1:%d", port), LogTo: filepath.Join(w.dir, fmt.Sprintf("agent-%d.log", port))}}
	args := []string{"agent", "--endpoints=" + strings.Join(endpoints, ","), "--user=" + user, "--password-file=" + secret, "--mirror=" + mirrored,
		"--listen-client-urls=" + a.Client, "--listen-metrics-urls=" + a.probes}
	if err := a.Run(exec.Command(w.server, append(args, more...)...)); err != nil {
		return nil, err
	}
	w.agent = a
	return a, await("the agent to be ready", startLimit, func() error {
		if !a.Running() {
			return suite.Permanent{Err: errors.New("the agent has ended: " + a.Tail())}
		}
		if _, err := local.Get(a.probes+"/readyz", callLimit); err != nil {
			return err
		}
		// Until then reads and watches are passed on.
		live, err := local.Metric(a.probes, `kvorum_agent_copy_state{state="live"}`, callLimit)
		if err == nil && live != 1 {
			err = errors.New("its copy is not live")
		}
		return err
	})
}

func (w *world) startWithClient(endpoints []string, more ...string) (*agent, *clientv3.Client, error) {
	a, err := w.start(endpoints, more...)
	if err != nil {
		return nil, nil, err
	}
	c, err := a.client()
	return a, c, err
}

// client is one of the pod's own programs; it has no credentials unless some are given.
func (a *agent) client(change ...func(*clientv3.Config)) (*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: []string{a.Client}, DialTimeout: callLimit, Logger: zap.NewNop()}
	for _, c := range change {
		c(&config)
	}
	c, err := clientv3.New(config)
	if err == nil {
		a.clients = append(a.clients, c)
	}
	return c, err
}

// stop asks the process to end.
func (a *agent) stop() error {
	for _, c := range a.clients {
		c.Close()
	}
	a.clients = nil
	return a.Stop(callLimit)
}

func (w *world) close() {
	if w.agent != nil {
		_ = w.agent.stop()
	}
	if w.root != nil {
		w.root.Close()
	}
	if w.cluster != nil {
		w.cluster.StopAll()
	}
}

func (w *world) note(format string, values ...any) {
	w.notes = append(w.notes, fmt.Sprintf(format, values...))
}

func (w *world) told() string {
	if len(w.notes) == 0 {
		return ""
	}
	return "; " + strings.Join(w.notes, "; ")
}

// await asks until there is no error.
func await(what string, limit time.Duration, ask func() error) error {
	return suite.Poll(what, limit, 20*time.Millisecond, ask)
}
