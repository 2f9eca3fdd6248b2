package main

import (
	"errors"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"
)

func process(t *testing.T, script string) (*local.Member, error) {
	p := &local.Member{Name: "m0", LogTo: filepath.Join(t.TempDir(), "log")}
	return p, p.Run(exec.Command("sh", "-c", script))
}

// supervised starts the first script as a member, and each further one as its next restart.
func supervised(t *testing.T, scripts ...string) (*member, *supervisor) {
	first, err := process(t, scripts[0])
	if err != nil {
		t.Fatal(err)
	}
	m := &member{Member: first}
	s := supervise(first, func() (*local.Member, error) {
		if scripts = scripts[1:]; len(scripts) == 0 {
			return nil, errors.New("no further script")
		}
		return process(t, scripts[0])
	})
	m.supervisor.Store(s)
	t.Cleanup(m.Kill)
	return m, s
}

func TestARestartHidesNoExitAndEndsWithTheMember(t *testing.T) {
	begin := time.Now()
	m, s := supervised(t, "exit 1", "exit 2", "exec sleep 60")
	if failed, err := m.awaitFailedRestart(time.Minute); err != nil || failed.State().ExitCode() != 2 {
		t.Fatalf("the first restart is %v, %v", failed, err)
	}
	var restarts []*local.Member
	for ; len(restarts) < 2; restarts, _ = s.processes() {
		if time.Sleep(time.Millisecond); time.Since(begin) > time.Minute {
			t.Fatal("there is no second restart")
		}
	}
	if took := time.Since(begin); took < 3*firstBackOff {
		t.Errorf("two restarts took only %s", took)
	}
	if !restarts[1].Running() || requireRunning(m) == nil {
		t.Error("the restart must run, and the exit must be reported")
	}
	if m.Kill(); restarts[1].Running() {
		t.Error("the restart has survived the kill")
	}
}

func TestAMemberThatTheSuiteEndsStaysDown(t *testing.T) {
	for name, end := range map[string]func(*member){"kill": (*member).Kill, "stop": func(m *member) { _ = m.Stop(time.Minute) }} {
		m, s := supervised(t, "exec sleep 60", "exec sleep 60")
		end(m)
		<-s.done
		if restarts, _ := s.processes(); m.Running() || len(restarts) > 0 {
			t.Errorf("after a %s, the member runs or was restarted", name)
		}
	}
}

func TestARestartThatCannotBeMadeIsReported(t *testing.T) {
	m, _ := supervised(t, "exit 1")
	if _, err := m.awaitFailedRestart(time.Minute); err == nil || err.Error() != "no further script" {
		t.Errorf("the error is %v", err)
	}
}
