package undo

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"kvorum.io/e2e/harness/suite"
)

const takeOverControllerManager = `pid=$(awk '$2 == "kcm" {print $1}' run/pids)
tr '\0' '\n' <"/proc/$pid/cmdline"
kill -KILL "$pid"
sed -i '/ kcm$/d' run/pids`

// superviseControllerManager replaces the process of up.sh with one that runs as in a static pod: it holds a Lease, and is started again when it exits.
func superviseControllerManager(t *testing.T, p *plane) {
	arguments := append(strings.Fields(p.run(t, takeOverControllerManager)), "--leader-elect=true")
	program := strings.TrimSpace(p.run(t, "command -v kube-controller-manager"))
	log, err := os.Create(p.dir + "/kcm-supervised.log")
	must(t, err)
	var running sync.WaitGroup
	running.Go(func() {
		defer log.Close()
		// Linux sends Pdeathsig when the thread that has started the process ends.
		runtime.LockOSThread()
		for t.Context().Err() == nil {
			cmd := exec.CommandContext(t.Context(), program, arguments[1:]...)
			cmd.Stdout, cmd.Stderr, cmd.Env = log, log, append(os.Environ(), "GOGC=400")
			cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
			err := cmd.Run()
			if suite.Pause(t.Context(), time.Second) == nil {
				t.Log("kube-controller-manager is started again after:", err)
			}
		}
	})
	t.Cleanup(running.Wait)
	p.run(t, "kubectl -n kube-system wait --timeout=-1s --for=create lease/kube-controller-manager")
}

// restartControllerManager returns when a new process leads.
func (p *plane) restartControllerManager(t *testing.T) {
	const lease = " -n kube-system lease/kube-controller-manager "
	holder := func() string { return p.run(t, "kubectl get"+lease+"-o jsonpath={.spec.holderIdentity}") }
	old := holder()
	p.run(t, "kubectl patch"+lease+"-p 'spec: {holderIdentity: nobody}'")
	await(t, "a new kube-controller-manager leads", func() error {
		if now := holder(); now == old || now == "nobody" {
			return errors.New("the Lease is held by " + now)
		}
		return nil
	})
}

// awaitCollector returns when the garbage collector follows a type of owner. It looks for new types every 30 seconds.
func (p *plane) awaitCollector(t *testing.T, namespace, apiVersion, kind string) {
	owner := p.create(t, namespace, object(apiVersion, kind, "canary", ""))
	dependent := p.create(t, namespace, object("v1", "ConfigMap", "canary", "", reference(owner)))
	p.delete(t, owner, background)
	p.awaitGone(t, dependent)
}
