package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func (p *plane) apiLog() string { return filepath.Join(p.run, "log/apiserver.log") }

// stopAPI stops the API server of up.sh. The returned function restarts it with the same flags and a new log.
func (p *plane) stopAPI() (func() error, error) {
	list := filepath.Join(p.run, "pids")
	pids, err := os.ReadFile(list)
	if err != nil {
		return nil, err
	}
	entry := regexp.MustCompile(`(?m)^\d+ apiserver$`)
	var pid int
	if _, err := fmt.Sscan(string(entry.Find(pids)), &pid); err != nil {
		return nil, fmt.Errorf("no API server in %s: %w", list, err)
	}
	commandLine := func() string {
		line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		return strings.TrimSuffix(string(line), "\x00")
	}
	cmd := exec.Command("env", strings.Split(commandLine(), "\x00")...)
	restart := func() error {
		if err := os.Rename(p.apiLog(), fmt.Sprint(p.apiLog(), ".", pid)); err != nil {
			return err
		}
		log, err := os.Create(p.apiLog())
		if err != nil {
			return err
		}
		defer log.Close()
		cmd.Env, cmd.Stdout, cmd.Stderr = p.env, log, log
		if err := cmd.Start(); err != nil {
			return err
		}
		go cmd.Wait()
		return os.WriteFile(list, entry.ReplaceAll(pids, fmt.Append(nil, cmd.Process.Pid, " apiserver")), 0o644)
	}
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		return nil, err
	}
	return restart, await("the API server ends", 90*time.Second, func() error {
		if commandLine() != "" {
			return errors.New("it runs")
		}
		return nil
	})
}

// sum adds the series of a metric that have a label.
func sum(metrics, name, label string) (total float64) {
	for line := range strings.Lines(metrics) {
		if strings.HasPrefix(line, name+"{") && strings.Contains(line, label) {
			value, _ := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndex(line, " "):]), 64)
			total += value
		}
	}
	return total
}

// features checks that the API server uses all the etcd features that it can, without falling back to older behavior.
func (p *plane) features() error {
	ctx, cancel := context.WithTimeout(context.Background(), callLimit)
	defer cancel()
	// Nothing writes these objects, so their watch cache can prove that it is fresh only through a progress request.
	idle, err := p.api.CoreV1().PodTemplates("").List(ctx, meta.ListOptions{})
	if err != nil {
		return err
	}
	metrics, err := p.api.RESTClient().Get().AbsPath("/metrics").DoRaw(ctx)
	if err != nil {
		return err
	}
	for _, m := range []struct {
		name, label string
		some        bool
	}{
		{"etcd_requests_total", `operation="listStream"`, true},
		{"etcd_request_errors_total", `operation="listStream"`, false},
		{"apiserver_watch_cache_events_received_total", "", true},
		{"etcd_bookmark_total", "", true},
		{"apiserver_watch_cache_consistent_read_total", `resource="podtemplates",success="true"`, true},
		{"apiserver_watch_cache_consistent_read_total", `fallback="true"`, false},
		{"apiserver_storage_size_bytes", "", true},
	} {
		value := sum(string(metrics), m.name, m.label)
		note("%s{%s} %.0f", m.name, m.label, value)
		if (value > 0) != m.some {
			return fmt.Errorf("%s{%s} is %v", m.name, m.label, value)
		}
	}
	revision, err := strconv.ParseInt(idle.ResourceVersion, 10, 64)
	if err != nil {
		return err
	}
	return await("the API server compacts", 2*time.Minute, func() error {
		return p.ask(1, func(ctx context.Context, c *clientv3.Client) error {
			if _, err := c.Get(ctx, "any", clientv3.WithRev(revision)); !errors.Is(err, rpctypes.ErrCompacted) {
				return errors.Join(fmt.Errorf("revision %d is not compacted", revision), err)
			}
			return nil
		})
	})
}

var (
	storeError = regexp.MustCompile(`rpc error: code = .*|etcdserver: .*`)
	// The client's own errors for closed connections and cancelled calls.
	clientError = regexp.MustCompile(`^rpc error: code = (Canceled desc = (context canceled|grpc: the client connection is closing)|` +
		`Unavailable desc = (error reading from server|connection error|closing transport|transport is closing|the connection is draining))`)
	// The errors that etcd returns during member restarts and for compacted history. "no leader" is not among them, because it would reset the
	// watch caches.
	etcdErrors = []error{rpctypes.ErrLeaderChanged, rpctypes.ErrStopped, rpctypes.ErrTimeout, rpctypes.ErrCompacted}
)

// cleanLog reads what the API server has logged of the store since it was started on it.
func (p *plane) cleanLog() error {
	log, err := os.ReadFile(p.apiLog())
	if err != nil {
		return err
	}
	found := storeError.FindAllString(string(log), -1)
	for _, text := range found {
		if !clientError.MatchString(text) && !slices.ContainsFunc(etcdErrors, func(e error) bool { return strings.Contains(text, e.Error()) }) {
			return fmt.Errorf("an error that etcd would not give: %s", text)
		}
	}
	note("%d errors of the store, all of members that came and went", len(found))
	return nil
}
