package main

import (
	"encoding/json"
	"os"
	"sync"
	"time"

	"kvorum.io/e2e/reliability/histories/history"
)

// recorder collects the responses of all clients.
type recorder struct {
	start time.Time
	mu    sync.Mutex
	h     history.History
}

func (r *recorder) now() time.Duration { return time.Since(r.start) }

func (r *recorder) note(add func(h *history.History)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	add(&r.h)
}

func write(h *history.History, path string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return json.NewEncoder(f).Encode(h)
}

func read(path string) (*history.History, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	h := &history.History{}
	return h, json.NewDecoder(f).Decode(h)
}
