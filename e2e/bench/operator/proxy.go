//go:build linux

package operator

import (
	"context"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"kvorum.io/e2e/bench/measure"
)

// A proxy stands between the operator and the API server. It counts requests, throttles them, and lets watches expire.
type proxy struct {
	url  string
	next *httputil.ReverseProxy
	// These leave out watches, the Lease and the webhook's own objects, which do not depend on the number of clusters.
	requests, writes, lastWrite, throttled atomic.Int64
	throttling                             atomic.Bool

	mutex   sync.Mutex
	watches map[*http.Request]context.CancelFunc
	expired map[string]int
}

func startProxy(s *measure.Session, api *controlPlane) *proxy {
	p := &proxy{next: httputil.NewSingleHostReverseProxy(measure.Must(url.Parse(api.url))), watches: map[*http.Request]context.CancelFunc{}, expired: map[string]int{}}
	p.next.Transport, p.next.ErrorLog = api.transport, log.New(io.Discard, "", 0)
	server := httptest.NewTLSServer(p)
	s.Defer(server.Close)
	p.url = server.URL
	return p
}

func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Get("watch") == "true" {
		p.watch(w, r)
		return
	}
	if !strings.Contains(r.URL.Path, "kvorum-system") {
		if r.Method != "GET" {
			p.writes.Add(1)
			p.lastWrite.Store(time.Now().Unix())
		}
		if p.requests.Add(1)%10 == 0 && p.throttling.Load() {
			p.throttled.Add(1)
			w.Header().Set("Retry-After", "1")
			http.Error(w, "Too many requests, please try again later.", http.StatusTooManyRequests)
			return
		}
	}
	p.next.ServeHTTP(w, r)
}

func informer(r *http.Request) string { return r.URL.Path + "?" + r.URL.Query().Get("labelSelector") }

func (p *proxy) watch(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	p.mutex.Lock()
	if p.expired[informer(r)] > 0 {
		p.expired[informer(r)]--
		query := r.URL.Query()
		query.Set("resourceVersion", "1")
		r.URL.RawQuery = query.Encode()
	} else {
		p.watches[r] = cancel
	}
	p.mutex.Unlock()
	defer func() {
		p.mutex.Lock()
		defer p.mutex.Unlock()
		delete(p.watches, r)
	}()
	p.next.ServeHTTP(w, r.WithContext(ctx))
}

// informers counts the open watches by their query. It is exact only until the first is renewed, whose connection lingers.
func (p *proxy) informers() map[string]int {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	counts := map[string]int{}
	for r := range p.watches {
		counts[informer(r)]++
	}
	return counts
}

// expireWatches ends all watches. Each informer resumes at a version that the API server answers with 410.
func (p *proxy) expireWatches(informers map[string]int) (count int) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for _, cancel := range p.watches {
		cancel()
	}
	clear(p.watches)
	for query, n := range informers {
		p.expired[query] = n
		count += n
	}
	return count
}

func (p *proxy) openWatches() int {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return len(p.watches)
}
