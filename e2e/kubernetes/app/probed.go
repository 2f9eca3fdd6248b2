package main

import (
	"context"
	"encoding/json"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"
)

// probeRecord is what the application has seen of one prober.
type probeRecord struct {
	Startups   int
	Readiness  int
	URL        string      // of the last readiness probe
	Header     http.Header // of the last readiness probe
	failedOnce bool
}

// probedApp answers probes as it has been told to.
type probedApp struct {
	mu       sync.Mutex
	started  bool
	delay    time.Duration
	failOnce bool
	probers  map[string]probeRecord
}

// probed serves /started and /ready with TLS on one port, and is controlled without TLS on another.
func probed(ctx context.Context, controlPort, probePort string) error {
	app := &probedApp{probers: map[string]probeRecord{}}
	probes := httptest.NewUnstartedServer(http.HandlerFunc(app.probe)) // It brings a self-signed certificate.
	probes.Listener.Close()
	var err error
	if probes.Listener, err = net.Listen("tcp", ":"+probePort); err != nil {
		return err
	}
	probes.StartTLS()
	failed := make(chan error, 1)
	go func() { failed <- http.ListenAndServe(":"+controlPort, http.HandlerFunc(app.control)) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return nil
	}
}

// control applies the query's parameters, and responds with the records of "agent" and "kubelet".
func (a *probedApp) control(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	query := r.URL.Query()
	a.started = a.started || query.Has("started")
	a.failOnce = a.failOnce || query.Has("fail-once")
	if delay, err := time.ParseDuration(query.Get("delay")); err == nil {
		a.delay = delay
	}
	probers := maps.Clone(a.probers)
	a.mu.Unlock()
	_ = json.NewEncoder(w).Encode(probers) // The caller notices a broken response.
}

func (a *probedApp) probe(w http.ResponseWriter, r *http.Request) {
	passes, delay := a.record(r)
	time.Sleep(delay)
	if !passes {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

func (a *probedApp) record(r *http.Request) (passes bool, delay time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	prober := "kubelet"
	remote, _, _ := net.SplitHostPort(r.RemoteAddr)
	if remote == r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr).IP.String() {
		prober = "agent"
	}
	seen := a.probers[prober]
	defer func() { a.probers[prober] = seen }()
	if r.URL.Path == "/started" {
		seen.Startups++
		return a.started, 0
	}
	seen.Readiness++
	seen.URL, seen.Header = r.Host+r.RequestURI, r.Header
	fails := a.failOnce && !seen.failedOnce
	seen.failedOnce = a.failOnce
	return !fails, a.delay
}
