//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"kvorum.io/e2e/local"
)

const (
	stepLimit     = time.Hour
	objectsPerTxn = 100
	loaders       = 4
	attemptsMax   = 20
)

type figure struct {
	name  string
	value float64
}

// A run is one server's cluster.
type run struct {
	server
	options
	ctx     context.Context
	cluster *local.Cluster
	// client talks to the first member.
	client  *clientv3.Client
	group   cgroup
	figures []figure
}

func start(ctx context.Context, s server, dir string, o options, group cgroup) (*run, error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	members := o.members()
	cluster, err := local.New(s.program, dir, members, "--quota-backend-bytes=100000000000")
	if err != nil {
		return nil, err
	}
	if o.memoryMiB > 0 {
		// A process sizes its heap before it is moved into the cgroup.
		cluster.Env = []string{fmt.Sprintf("KVORUM_JVM_OPTIONS=-Xmx%dm %s", o.memoryMiB/2/int64(members), os.Getenv("KVORUM_JVM_OPTIONS"))}
	}
	r := &run{server: s, options: o, ctx: ctx, cluster: cluster, group: group}
	for _, m := range cluster.Members {
		if err := r.startMember(m); err != nil {
			return r, err
		}
	}
	if err := cluster.AwaitAllHealthy(ctx, local.StartLimit); err != nil {
		return r, err
	}
	r.client, err = cluster.Client(r.first())
	return r, err
}

func (r *run) first() *local.Member { return r.cluster.Members[0] }

func (r *run) startMember(m *local.Member) error {
	if err := r.cluster.Start(m); err != nil {
		return err
	}
	return r.group.add(m.Pid())
}

func (r *run) close() {
	if r.client != nil {
		r.client.Close()
	}
	r.cluster.KillAll()
}

func (r *run) note(name string, value float64) { r.figures = append(r.figures, figure{name, value}) }

func (r *run) timed(name string, work func() error) error {
	began := time.Now()
	err := work()
	r.note(name+", s", time.Since(began).Seconds())
	return err
}

func (r *run) noteSize(name, dir string) error {
	size, err := gigabytes(dir)
	r.note(name+", GB", size)
	return err
}

func (r *run) command(program string, arguments ...string) error {
	var output bytes.Buffer
	cmd := exec.CommandContext(r.ctx, program, arguments...)
	cmd.Env = append(os.Environ(), r.cluster.Env...)
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		return err
	}
	if err := errors.Join(r.group.add(cmd.Process.Pid), cmd.Wait()); err != nil {
		return fmt.Errorf("%s %v: %w: %s", program, arguments, err, &output)
	}
	return nil
}

// inParallel calls work for each number below count.
func (r *run) inParallel(workers, count int, work func(number int) error) error {
	var next atomic.Int64
	group, ctx := errgroup.WithContext(r.ctx)
	for range workers {
		group.Go(func() error {
			for number := int(next.Add(1)) - 1; number < count && ctx.Err() == nil; number = int(next.Add(1)) - 1 {
				if err := work(number); err != nil {
					return err
				}
			}
			return ctx.Err()
		})
	}
	return group.Wait()
}

// repeatWhileBusy repeats an idempotent write that has timed out or was refused for overload.
func repeatWhileBusy(write func() error) (err error) {
	for range attemptsMax {
		if err = write(); !errors.Is(err, rpctypes.ErrTimeout) && !errors.Is(err, rpctypes.ErrTooManyRequests) {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	return err
}

// write puts every object whose number is a multiple of the stride.
func (r *run) write(stride int) error {
	span := stride * objectsPerTxn
	return r.inParallel(loaders, (r.objects+span-1)/span, func(batch int) error {
		var puts []clientv3.Op
		for object := batch * span; object < min((batch+1)*span, r.objects); object += stride {
			puts = append(puts, clientv3.OpPut(key(object), value(object)))
		}
		return repeatWhileBusy(func() error { _, err := r.client.Txn(r.ctx).Then(puts...).Commit(); return err })
	})
}

// underWrites runs work while each of the writers puts a value at this interval. It notes the longest put, and the bytes written.
func (r *run) underWrites(writers int, interval time.Duration, size int, work func() error) error {
	var mutex sync.Mutex
	var longest time.Duration
	var written int
	var group errgroup.Group
	var done atomic.Bool
	began := time.Now()
	for writer := range writers {
		group.Go(func() error {
			ticker := time.NewTicker(interval)
			defer ticker.Stop()
			for name, text := fmt.Sprint("/writer/", writer), string(make([]byte, size)); !done.Load(); <-ticker.C {
				sent := time.Now()
				if err := repeatWhileBusy(func() error { _, err := r.client.Put(r.ctx, name, text); return err }); err != nil {
					return err
				}
				mutex.Lock()
				longest, written = max(longest, time.Since(sent)), written+size
				mutex.Unlock()
			}
			return nil
		})
	}
	err := work()
	done.Store(true)
	err = errors.Join(err, group.Wait())
	r.note("  longest put meanwhile, s", longest.Seconds())
	if writers > 1 {
		r.note("  written meanwhile, MiB/s", float64(written)/(1<<20)/time.Since(began).Seconds())
	}
	return err
}

// underProbe runs work while one client puts a small value every 20 ms.
func (r *run) underProbe(name string, work func() error) error {
	return r.underWrites(1, 20*time.Millisecond, 16, func() error { return r.timed(name, work) })
}
