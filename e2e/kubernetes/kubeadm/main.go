// Command kubeadm moves a running Kubernetes from etcd to Kvorum and back, by the commands of docs/control-plane.md.
//
//	kubeadm [-keep]
//
// The store is three static pods on the nodes of e2e/kubernetes/k8s, with kubeadm's manifests and certificates. An application writes and
// watches through the API server from the first step to the last. Run it in the directory e2e, as root.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"time"

	"kvorum.io/e2e/harness/suite"
)

func note(format string, args ...any) { fmt.Printf("    "+format+"\n", args...) }

func await(what string, limit time.Duration, check func() error) error {
	return suite.Poll(what, limit, 200*time.Millisecond, check)
}

func main() {
	keep := flag.Bool("keep", false, "leave the cluster up at the end")
	flag.Parse()
	if err := run(*keep); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

func run(keep bool) (failure error) {
	p, err := newPlane()
	if err != nil {
		return err
	}
	defer func() {
		switch {
		case keep:
			fmt.Printf("end it with: K8S_RUN=%s kubernetes/k8s/down.sh\n", p.run)
		case failure != nil:
			failure = errors.Join(failure, p.command("kubernetes/k8s/down.sh", "--keep-data"), fmt.Errorf("logs are in %s", p.run))
		default:
			failure = p.command("kubernetes/k8s/down.sh")
		}
	}()
	// Each step depends on the previous one.
	steps := []struct {
		name string
		run  func() error
	}{
		{"a control plane on etcd", p.up},
		{"etcd's leader is killed", p.undisturbed(p.killLeader)},
		{"to Kvorum", p.undisturbed(func() error { return suite.InOrder(p.prepare, p.move("5. Start Kvorum", storeImage())) })},
		{"smoke.sh", func() error { return p.command("kubernetes/k8s/smoke.sh") }},
		{"operator and a KvorumCluster", func() error { return p.command("go", "run", "./kubernetes/operator", "-keep", "-scenarios", "install") }},
		{"what the API server uses", p.features},
		{"the leader is killed", p.undisturbed(p.killLeader)},
		{"rolling restart", p.undisturbed(p.roll)},
		{"the API server's log", p.cleanLog},
		{"back to etcd", p.undisturbed(p.move("Move back to etcd", etcdImage))},
	}
	for passed, step := range steps {
		begin := time.Now()
		fmt.Println("===", step.name)
		if err := step.run(); err != nil {
			fmt.Printf("%d passed, 1 failed\n", passed)
			return fmt.Errorf("%s: %w", step.name, err)
		}
		fmt.Printf("=== %s: ok, %v\n", step.name, time.Since(begin).Round(time.Second))
	}
	fmt.Printf("%d passed, 0 failed\n", len(steps))
	return nil
}
