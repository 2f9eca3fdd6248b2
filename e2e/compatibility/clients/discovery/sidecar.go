package main

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

// readiness is the name by which an agent asks a backend; no client's.
const readiness = "readiness"

// sidecar is an agent beside a backend: it registers the backend for as long as that says that it is ready, and answers DNS.
type sidecar struct {
	*local.Member
	program string
	control string
	dns     string
}

// startSidecar runs an agent for a backend.
func startSidecar(program, dir string, w *world, b *backend) (*sidecar, error) {
	port, err := local.FreePort() // DNS is served by UDP and TCP
	if err != nil {
		return nil, err
	}
	dns := fmt.Sprintf("127.0.0.1:%d", port)
	s := &sidecar{program: program, control: filepath.Join(dir, b.name+".sock"), dns: dns}
	s.Member = &local.Member{Name: "the agent of " + b.name, LogTo: filepath.Join(dir, b.name+".log")}
	prefix, name, _ := strings.Cut(service, "/")
	cmd := exec.Command(program, "agent", "--endpoints="+strings.Join(w.cluster.Endpoints(), ","), "--listen-client-urls=unix://"+filepath.Join(dir, b.name+".etcd"),
		"--register="+name, "--register-prefix="+prefix, "--register-name="+b.name, "--register-address="+b.address, fmt.Sprintf("--register-ttl=%d", ttl),
		"--register-metadata=zone=here,weight=1", "--readiness=grpc://"+b.address+"/"+readiness, "--readiness-period=200ms", "--control-socket="+s.control,
		"--dns-listen="+dns)
	return s, s.Run(cmd)
}

func (s *sidecar) deregister() error {
	return suite.ErrorOf(suite.Output(exec.Command(s.program, "agent", "deregister", "--control-socket="+s.control)))
}

// lookup asks the agent's DNS, with Go's own resolver.
func (s *sidecar) lookup(ctx context.Context) ([]*net.SRV, error) {
	resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, s.dns)
	}}
	_, name, _ := strings.Cut(service, "/")
	_, found, err := resolver.LookupSRV(ctx, name, "tcp", "services.kvorum.local.")
	return found, err
}

// sidecars has backends that know nothing of the store: what an agent does for them is all that the clients see. others are registered already, all the while.
func (w *world) sidecars(program, dir string, others []*backend) error {
	s, err := newBackend("s")
	if err != nil {
		return err
	}
	defer s.die()
	s.setReady(false)
	agent, err := startSidecar(program, dir, w, s)
	if err != nil {
		return err
	}
	defer agent.Kill()
	with := append([]*backend{s}, others...)
	if err := w.probed(agent, s); err != nil {
		return err
	}
	if err := w.balanced(10*time.Second, others, []*backend{s}); err != nil {
		return fmt.Errorf("before s is ready: %w", err)
	}
	for _, ready := range []bool{true, false, true} {
		s.setReady(ready)
		wanted, unwanted := with, []*backend(nil)
		if !ready {
			wanted, unwanted = others, []*backend{s}
		}
		if err := w.balanced(15*time.Second, wanted, unwanted); err != nil {
			return fmt.Errorf("s is ready: %v: %w", ready, err)
		}
	}
	if err := w.none("an agent registered s, and took it away while it was not ready"); err != nil {
		return err
	}
	w.say("s comes and goes with its readiness, no call has failed")
	if err := w.drained(program, s, others); err != nil {
		return err
	}
	// Go's endpoints manager has registered this one.
	if err := w.drained(program, others[0], append([]*backend{s}, others[1:]...), "--force"); err != nil {
		return err
	}
	if err := w.inDNS(agent, len(with)); err != nil {
		return err
	}
	if err := agent.deregister(); err != nil {
		return err
	}
	if found, err := w.store.Get(context.Background(), s.key()); err != nil || len(found.Kvs) > 0 {
		return fmt.Errorf("s has deregistered: %v, %v", found, err)
	}
	if err := w.balanced(10*time.Second, others, []*backend{s}); err != nil {
		return fmt.Errorf("s has deregistered: %w", err)
	}
	if err := w.none("s deregistered"); err != nil {
		return err
	}
	w.say("s has deregistered and is dropped, no call has failed")
	return w.stopped(program, dir, others)
}

// probed waits until the agent has asked.
func (w *world) probed(agent *sidecar, b *backend) error {
	if !suite.Eventually(30*time.Second, 50*time.Millisecond, func() bool { return b.counts()[readiness] > 0 }) {
		return fmt.Errorf("the agent of %s does not ask it; it said:\n%s", b.name, agent.Log())
	}
	return nil
}

// inDNS waits until all are there.
func (w *world) inDNS(agent *sidecar, count int) error {
	var last error
	for deadline := time.Now().Add(10 * time.Second); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		found, err := agent.lookup(ctx)
		cancel()
		if last = err; err == nil && len(found) == count {
			w.say("DNS tells of %d, such as %s:%d", count, found[0].Target, found[0].Port)
			return nil
		}
	}
	return fmt.Errorf("DNS does not tell of %d: %v", count, last)
}

// stopped has an agent that is told to end, and one that dies.
func (w *world) stopped(program, dir string, others []*backend) error {
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		b, err := newBackend("t" + signal.String()[:1])
		if err != nil {
			return err
		}
		defer b.die()
		agent, err := startSidecar(program, dir, w, b)
		if err != nil {
			return err
		}
		defer agent.Kill()
		if err := w.balanced(30*time.Second, append([]*backend{b}, others...), nil); err != nil {
			return fmt.Errorf("%s has come: %w", b.name, err)
		}
		began := time.Now()
		if err := agent.Signal(signal); err != nil {
			return err
		}
		if signal == syscall.SIGTERM {
			if _, err := agent.AwaitEnd(time.Minute); err != nil {
				return err
			}
			if found, err := w.store.Get(context.Background(), b.key()); err != nil || len(found.Kvs) > 0 {
				return fmt.Errorf("the agent has ended and left %v, %v", found, err)
			}
		} else if err := w.gone(b, began); err != nil {
			return err
		}
		if err := w.balanced(10*time.Second, others, []*backend{b}); err != nil {
			return fmt.Errorf("after %v: %w", signal, err)
		}
		if err := w.none(fmt.Sprintf("an agent ended by %v", signal)); err != nil {
			return err
		}
		w.say("an agent is ended by %v: the entry has gone, no call has failed", signal)
	}
	return nil
}
