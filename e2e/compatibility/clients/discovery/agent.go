package main

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"kvorum.io/e2e/harness/local"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// agent is what a pod has beside it: it mirrors the services.
type agent struct {
	*local.Member
	store *clientv3.Client
}

func newAgent(program, dir string, endpoints []string) (*agent, error) {
	port, err := local.FreePort()
	if err != nil {
		return nil, err
	}
	a := &agent{Member: &local.Member{Name: "the agent", Client: fmt.Sprintf("http://127.0.0.1:%d", port), LogTo: filepath.Join(dir, "agent.log")}}
	if err := a.Run(exec.Command(program, "agent", "--endpoints="+strings.Join(endpoints, ","), "--listen-client-urls="+a.Client, "--mirror=services/")); err != nil {
		return nil, err
	}
	if a.store, err = clientv3.New(clientv3.Config{Endpoints: []string{a.Client}, Logger: zap.NewNop()}); err != nil {
		return nil, errors.Join(err, a.close())
	}
	if err := a.AwaitHealthy(30 * time.Second); err != nil {
		return nil, errors.Join(err, a.close())
	}
	return a, nil
}

func (a *agent) close() error {
	if a.store != nil {
		a.store.Close()
	}
	return a.Stop(10 * time.Second)
}
