package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

// nodePrograms are the programs of this machine that a node and its images need, with their Debian packages.
var nodePrograms = [][2]string{
	{"ip", "iproute2"}, {"nft", "nftables"}, {"unshare", "util-linux"}, {"nsenter", "util-linux"}, {"jq", "jq"}, {"gcc", "gcc libc6-dev"}, {"curl", "curl"}, {"openssl", "openssl"},
	{"python3", "python3"},
}

// runtimePrograms must be in K8S_BIN for the short run, which does not compile them.
var runtimePrograms = []string{"containerd", "ctr", "containerd-shim-runc-v2", "runc", "cni/bridge", "cni/loopback", "cni/host-local"}

func newWorld(nodes int, short bool) (*world, error) {
	here, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	scripts := filepath.Join(here, "kubernetes", "k8s")
	if _, err := os.Stat(filepath.Join(scripts, "up.sh")); err != nil {
		return nil, fmt.Errorf("run this in the folder e2e: %w", err)
	}
	bin := filepath.Join(scripts, "bin")
	if short {
		bin = filepath.Join(bin, "packaged")
	}
	k := &kube{scripts: scripts, bin: cmp.Or(os.Getenv("K8S_BIN"), bin), run: cmp.Or(os.Getenv("K8S_RUN"), filepath.Join(scripts, "run")), nodes: nodes}
	w := &world{kube: k, root: filepath.Dir(here), images: filepath.Join(k.bin, "images"), short: short}
	if short {
		w.images = filepath.Join(w.images, "quick")
	}
	return w, nil
}

// checkMachine fails unless this machine can run the nodes.
func (w *world) checkMachine() error {
	if w.nodes == 0 {
		return nil
	}
	if os.Geteuid() != 0 {
		return errors.New("a Kubernetes node needs root: run this as root, or use -nodes 0 for the scenarios without a node")
	}
	var missing []error
	for _, p := range nodePrograms {
		if _, err := exec.LookPath(p[0]); err != nil {
			missing = append(missing, fmt.Errorf("a Kubernetes node needs the program %s: apt-get install %s", p[0], p[1]))
		}
	}
	return errors.Join(missing...)
}

// programs fills K8S_BIN. The short run takes released programs instead of compiling Kubernetes.
func (w *world) programs(ctx context.Context) error {
	absent := func(name string) bool {
		_, err := os.Stat(filepath.Join(w.bin, name))
		return err != nil
	}
	if w.short && (absent("kubelet") || slices.ContainsFunc(runtimePrograms, absent)) {
		if err := w.scriptUntil(ctx, "packaged.sh"); err != nil {
			return err
		}
		if i := slices.IndexFunc(runtimePrograms, absent); i >= 0 {
			return fmt.Errorf("%s is missing in %s: apt-get install containerd runc containernetworking-plugins", runtimePrograms[i], w.bin)
		}
	}
	return w.scriptUntil(ctx, "build.sh")
}

// buildImages makes the images that the chosen scenarios need.
func (w *world) buildImages(ctx context.Context, chosen []scenario) error {
	if w.nodes == 0 {
		return nil
	}
	var args []string
	if w.short {
		args = append(args, "quick")
	}
	if slices.ContainsFunc(chosen, isNative) {
		args = append(args, "native")
	}
	if slices.ContainsFunc(chosen, needsResolvers) {
		args = append(args, "resolvers")
	}
	return w.scriptUntil(ctx, "images.sh", args...)
}

// up builds what is missing and starts the cluster, unless it is up. The images are built while the cluster starts.
func (w *world) up(ctx context.Context, chosen []scenario) error {
	if err := w.programs(ctx); err != nil {
		return err
	}
	built := make(chan error, 1)
	go func() { built <- w.buildImages(ctx, chosen) }()
	if err := errors.Join(w.start(ctx), <-built); err != nil || w.nodes == 0 {
		return err
	}
	load := []string{"load"}
	for _, name := range archivesOf(chosen) {
		load = append(load, filepath.Join(w.images, name+".tar"))
	}
	if err := w.scriptUntil(ctx, "image.sh", load...); err != nil {
		return err
	}
	return w.volumes()
}

// archivesOf names the image archives that the nodes get before the first scenario.
func archivesOf(chosen []scenario) []string {
	names := []string{"next-store", "next-operator", "etcdctl", "app"}
	if !slices.ContainsFunc(chosen, isReadme) { // That scenario loads them with the README's commands.
		names = append(names, "kvorum-store", "kvorum-operator")
	}
	if slices.ContainsFunc(chosen, isNative) {
		names = append(names, "kvorum-native")
	}
	if slices.ContainsFunc(chosen, needsResolvers) {
		names = append(names, "resolvers")
	}
	return names
}

func (w *world) start(ctx context.Context) error {
	if _, err := os.Stat(filepath.Join(w.run, "pids")); err != nil {
		begin := time.Now()
		if err := w.scriptUntil(ctx, "up.sh"); err != nil {
			return err
		}
		fmt.Println("cluster up in", time.Since(begin).Round(100*time.Millisecond))
	}
	return w.connect()
}
