package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

const readmeLoad = "kind load docker-image "

// readmeBuild matches a build of the README. The suite docker runs those, and images.sh has packed the same files.
var readmeBuild = regexp.MustCompile(`^docker build -t (\S+)(?: --target (operator))? \.$`)

func isReadme(s scenario) bool { return s.name == "readme" }

// instructions are what the README's section on Kubernetes tells a user to type.
type instructions struct {
	commands    []string
	cluster     string
	transfer    string
	podTemplate string
}

var fencedBlock = regexp.MustCompile("(?ms)^```\\w*\n(.*?)^```$")

func readInstructions(root string) (instructions, error) {
	text, err := os.ReadFile(filepath.Join(root, "README.md"))
	if err != nil {
		return instructions{}, err
	}
	_, section, _ := strings.Cut(string(text), "\n## On Kubernetes\n")
	section, _, _ = strings.Cut(section, "\n## ")
	blocks := fencedBlock.FindAllStringSubmatch(section, -1)
	if len(blocks) != 4 {
		return instructions{}, fmt.Errorf(`the README's section "On Kubernetes" has %d code blocks, but the scenario runs four: commands, a cluster, a leader transfer and a pod template`, len(blocks))
	}
	return instructions{strings.Split(strings.TrimSpace(blocks[0][1]), "\n"), blocks[1][1], blocks[2][1], blocks[3][1]}, nil
}

// readme follows the README on a node that has no image of Kvorum's version yet, and sets nothing that the README does not.
// It leaves the operator installed.
func readme(w *world) error {
	said, err := readInstructions(w.root)
	if err != nil {
		return err
	}
	if err := w.kindVolumes(); err != nil {
		return err
	}
	archives := map[string]string{}
	for _, command := range said.commands {
		if err := w.typeCommand(command, archives); err != nil {
			return fmt.Errorf("the README's command %q: %w", command, err)
		}
	}
	d := deployed{w, "default", "demo"}
	begin := time.Now()
	return suite.InOrder(
		func() error { return w.applyAsUser(said.cluster) },
		func() error { return d.ready(5 * time.Minute) },
		func() error {
			note("kubectl apply → the README's cluster Ready: %v", time.Since(begin).Round(time.Second))
			return d.voters(3)
		},
		func() error {
			_, err := d.client("put", "--endpoints", "https://demo-client:2379", "put", "shop/web/greeting", "hello")
			return err
		},
		func() error { return d.transfersTo("demo-1", said.transfer) },
		d.servesThePlugin,
		func() error { return w.applyAsUser(webDeployment(said.podTemplate)) },
		func() error { return w.tool("kubectl", "rollout", "status", "deployment/web", "--timeout=4m") },
		w.servedBySidecars,
		func() error {
			return w.tool("kubectl", "wait", "kvbs/nightly", "--for=condition=Ready", "--timeout=3m")
		},
		func() error {
			return w.tool("kubectl", "wait", "kvbs/nightly", "--for=jsonpath={.status.lastSuccessfulBackup}", "--timeout=10s")
		},
		func() error { return w.tool("kubectl", "delete", "kvbs/nightly", "kvo/transfer", "--timeout=2m") },
		func() error { return w.tool("kubectl", "delete", "kvb", "--all", "--timeout=2m") },
		func() error {
			return w.tool("kubectl", "delete", "deployment/web", "--cascade=foreground", "--timeout=2m")
		},
		func() error { return w.tool("kubectl", "delete", "kvc/demo", "--cascade=foreground", "--timeout=2m") })
}

func (d deployed) transfersTo(member, operation string) error {
	if err := d.applyAsUser(operation); err != nil {
		return err
	}
	if err := d.tool("kubectl", "wait", "kvo/transfer", "--for=condition=Ready", "--timeout=2m"); err != nil {
		return err
	}
	if leader, err := d.agreedLeader(); err != nil || leader != member {
		return fmt.Errorf("the leader is %q instead of %s (error: %v)", leader, member, err)
	}
	return nil
}

// typeCommand runs a line of the README. kind cannot run here, so the node imports the archive with kind's arguments.
// archives has the archive of each image that an earlier line has built.
func (w *world) typeCommand(command string, archives map[string]string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 6*time.Minute)
	defer cancel()
	switch build := readmeBuild.FindStringSubmatch(command); {
	case build != nil:
		archives[build[1]] = filepath.Join(w.images, "kvorum-"+cmp.Or(build[2], "store")+".tar")
		return nil
	case strings.HasPrefix(command, readmeLoad):
		for _, image := range strings.Fields(strings.TrimPrefix(command, readmeLoad)) {
			if archives[image] == "" {
				return fmt.Errorf("no earlier command builds %s", image)
			}
			if err := w.scriptUntil(ctx, "image.sh", "kind", archives[image]); err != nil {
				return err
			}
		}
		return nil
	case strings.HasPrefix(command, "helm "), strings.HasPrefix(command, "kubectl "):
		_, err := w.command(ctx, "", "/bin/sh", "-c", `cd "$0" && exec `+command, w.root)
		return err
	}
	return errors.New("the scenario cannot run it; change e2e/kubernetes/operator/readme.go and e2e/kubernetes/k8s/images.sh together with the README")
}

// applyAsUser applies on the client side, which is kubectl's default.
func (w *world) applyAsUser(yaml string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	_, err := w.command(ctx, yaml, "kubectl", "apply", "-f", "-")
	return err
}

// webDeployment is an ordinary application, with the README's lines as the metadata of its pod template.
func webDeployment(podTemplate string) string {
	return `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchExpressions: [{key: kvorum.io/inject, operator: Exists}]}
  template:
    ` + strings.ReplaceAll(podTemplate, "\n", "\n    ") + `
    spec:
      containers: [{name: app, image: "localhost/app:1", args: [serve, "8080"]}]
`
}

// servedBySidecars checks what the README promises to the application's two pods.
func (w *world) servedBySidecars() error {
	pods, err := w.list("-n", "default", "pods", "-l", "kvorum.io/inject")
	if err != nil || len(pods) != 2 {
		return errors.Join(fmt.Errorf("the application has %d pods instead of 2", len(pods)), err)
	}
	one, other := pods[0].name(), pods[1].name()
	prints := func(pod, want string, args ...string) error {
		out, err := w.ctl(append([]string{"exec", pod, "-c", "app", "--", "/bin/app"}, args...)...)
		if err == nil && strings.TrimSpace(out) != want {
			err = fmt.Errorf("app %v printed %q in the pod %s instead of %q", args, out, pod, want)
		}
		return err
	}
	const agent = "127.0.0.1:2379"
	return suite.InOrder(
		func() error { return prints(one, "hello", "get", "-at", agent, "shop/web/greeting") },
		func() error { return prints(one, "", "put", "-at", agent, "shop/web/cart", "full") },
		func() error { return prints(other, "full", "get", "-at", agent, "shop/web/cart") },
		func() error {
			return wantError("a put outside the pod's prefix", prints(one, "", "put", "-at", agent, "shop/other", "x"), "permission denied")
		},
		func() error {
			return await("one pod calls the other by its service's name", time.Minute, func() error {
				// The name has both addresses, so a pod may reach itself.
				const web = "web.services.kvorum.local:8080"
				if prints(one, other, "ask", web) == nil {
					return nil
				}
				return prints(other, one, "ask", web)
			})
		})
}

// kindVolumes offers four volumes of the default storage class. Like those of kind and k3s, they are
// host paths that everyone may write to, and the kubelet does not change their group.
func (w *world) kindVolumes() error {
	var yaml strings.Builder
	for i := range 4 {
		dir := filepath.Join(w.run, "volumes", fmt.Sprint("standard-", i))
		if err := errors.Join(os.MkdirAll(dir, 0o777), os.Chmod(dir, 0o777)); err != nil {
			return err
		}
		fmt.Fprintf(&yaml, `---
apiVersion: v1
kind: PersistentVolume
metadata: {name: standard-%d}
spec: {capacity: {storage: 100Gi}, accessModes: [ReadWriteOnce], storageClassName: standard, hostPath: {path: %s}}
`, i, dir)
	}
	return w.apply(yaml.String())
}
