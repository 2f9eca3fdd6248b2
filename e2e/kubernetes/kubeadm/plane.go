package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"kvorum.io/e2e/harness/project"
	"kvorum.io/e2e/harness/suite"
)

const (
	etcdImage = "localhost/etcd:1"
	manifest  = "etc/kubernetes/manifests/etcd.yaml"
	callLimit = 15 * time.Second
)

func storeImage() string {
	version, _ := project.Versions()
	return "kvorum/kvorum:" + version
}

// node is one machine of the control plane, counted from 1.
type node int

var nodes = []node{1, 2, 3}

func (n node) name() string { return fmt.Sprint("node", int(n)) }
func (n node) address() string {
	return fmt.Sprintf("%s.%d", cmp.Or(os.Getenv("K8S_NET"), "172.30.0"), 10+n)
}
func (n node) client() string { return "https://" + n.address() + ":2379" }
func (n node) peer() string   { return "https://" + n.address() + ":2380" }
func (n node) member() string { return n.name() + "=" + n.peer() }

func joined(some []node, text func(node) string) string {
	var parts []string
	for _, n := range some {
		parts = append(parts, text(n))
	}
	return strings.Join(parts, ",")
}

// plane is the control plane, and the application on it.
type plane struct {
	run  string // K8S_RUN
	env  []string
	page page
	api  *kubernetes.Clientset
	app  *application
}

func newPlane() (*plane, error) {
	text, err := os.ReadFile("../docs/control-plane.md")
	if err != nil {
		return nil, fmt.Errorf("run this in the folder e2e: %w", err)
	}
	here, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	run, err := os.MkdirTemp("", "kubeadm-")
	if err != nil {
		return nil, err
	}
	p := &plane{run: run, page: page(text)}
	bin, pki := cmp.Or(os.Getenv("K8S_BIN"), here+"/kubernetes/k8s/bin"), p.file(1, "etc/kubernetes/pki")
	path := []string{bin, cmp.Or(os.Getenv("PEERS_BIN"), here+"/harness/peers/bin"), filepath.Dir(here) + "/store/server/target/kvorum/bin", os.Getenv("PATH")}
	p.env = append(os.Environ(), "K8S_RUN="+run, "K8S_NODES=3", "K8S_ETCD="+joined(nodes, node.client), "PATH="+strings.Join(path, ":"),
		"K8S_IMAGES="+bin+"/etcd.tar "+bin+"/images/kvorum-store.tar",
		fmt.Sprintf("K8S_APISERVER_ARGS=--etcd-cafile=%[1]s/etcd/ca.crt --etcd-certfile=%[1]s/apiserver-etcd-client.crt --etcd-keyfile=%[1]s/apiserver-etcd-client.key "+
			"--etcd-compaction-interval=20s --shutdown-watch-termination-grace-period=2s", pki))
	return p, nil
}

// file returns the path on this machine of a node's file.
func (p *plane) file(n node, path string) string { return filepath.Join(p.run, n.name(), "root", path) }

// command runs a program with its output shown.
func (p *plane) command(args ...string) error {
	cmd := exec.Command("env", args...) // which looks for it in the new PATH
	cmd.Env, cmd.Stdout, cmd.Stderr = p.env, os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", strings.Join(args, " "), err)
	}
	return nil
}

// on runs a script on a node, which sees only its own processes. All nodes share one working directory, so nothing has to be copied.
func (p *plane) on(n node, script string) error {
	cmd := exec.Command("kubernetes/k8s/node.sh", "exec", fmt.Sprint(int(n)), "timeout", "120", "bash", "-eu")
	cmd.Env = append([]string{"NAME=" + n.name(), "PEER=" + n.peer(), "MEMBERS=" + joined(nodes, node.member)}, p.env...)
	cmd.Stdin = strings.NewReader("cd \"$K8S_RUN\"\n" + script)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("on %s: %s: %w: %s", n.name(), script, err, out)
	}
	return nil
}

// ask calls one member with the API server's certificate.
func (p *plane) ask(n node, call func(context.Context, *clientv3.Client) error) error {
	pki := p.file(1, "etc/kubernetes/pki")
	trust, err := transport.TLSInfo{TrustedCAFile: pki + "/etcd/ca.crt", CertFile: pki + "/apiserver-etcd-client.crt", KeyFile: pki + "/apiserver-etcd-client.key"}.ClientConfig()
	if err != nil {
		return err
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{n.client()}, TLS: trust, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), callLimit)
	defer cancel()
	return call(ctx, client)
}

func (p *plane) membersReady() error {
	for _, n := range nodes {
		if err := await(n.name()+"'s member is ready", 2*time.Minute, func() error { return p.on(n, "curl -sf http://127.0.0.1:2381/readyz") }); err != nil {
			return err
		}
	}
	return nil
}

// up forms the cluster as kubeadm does: one member, and each further one as a learner first.
func (p *plane) up() error {
	patch, err := p.page.block("The manifest")
	if err != nil {
		return err
	}
	patch = regexp.MustCompile(`registry\.example/kvorum:[^"]+`).ReplaceAllLiteralString(patch, storeImage())
	err = suite.InOrder(
		func() error { return p.command("kubernetes/k8s/build.sh", "kubeadm", "node", "runtime", "tools") },
		func() error { return p.command("kubernetes/k8s/images.sh") })
	if err != nil {
		return err
	}
	for _, n := range nodes {
		if err := p.command("kubernetes/kubeadm/files.sh", n.name(), n.address(), joined(nodes[:n], node.member), patch); err != nil {
			return err
		}
	}
	if err := suite.InOrder(p.place(1), func() error { return p.command("kubernetes/k8s/up.sh") }, p.join(2), p.join(3), p.membersReady); err != nil {
		return err
	}
	config, err := clientcmd.BuildConfigFromFlags("", filepath.Join(p.run, "admin.conf"))
	if err != nil {
		return err
	}
	config.QPS = -1
	if p.api, err = kubernetes.NewForConfig(config); err != nil {
		return err
	}
	p.app, err = startApplication(p.api)
	return err
}

func (p *plane) place(n node) func() error {
	return func() error { return os.Rename(p.file(n, "plain.yaml"), p.file(n, manifest)) }
}

func (p *plane) join(n node) func() error {
	var id uint64
	patiently := func(what string, call func(context.Context, *clientv3.Client) error) func() error {
		return func() error { return await(n.name()+what, 2*time.Minute, func() error { return p.ask(1, call) }) }
	}
	add := patiently(" is added", func(ctx context.Context, c *clientv3.Client) error {
		added, err := c.MemberAddAsLearner(ctx, []string{n.peer()})
		if err == nil {
			id = added.Member.ID
		}
		return err
	})
	promote := patiently(" is promoted", func(ctx context.Context, c *clientv3.Client) error {
		_, err := c.MemberPromote(ctx, id)
		return err
	})
	return func() error { return suite.InOrder(add, p.place(n), promote) }
}
