package startup

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"kvorum.io/e2e/harness/local"
)

// The results of dirMember.result, apart from refuses.
const (
	dirEmpty  = "starts empty"
	dirHasKey = "starts with the key"
)

// A dirMember is a member that starts several times, with either server. Its data directory has its name.
type dirMember struct {
	*trial
	name, client, peer string
	// flags follow the usual ones, and so override them.
	flags []string
	// mounts is a shell command that runs before each start, in a mount namespace of that process.
	mounts string
	// asNobody runs the server without root's rights.
	asNobody bool
	env      []string
}

func newDirMember(tr *trial, name string, flags ...string) *dirMember {
	return &dirMember{trial: tr, name: name, client: tr.url("http"), peer: tr.url("http"), flags: flags}
}

func dirCluster(members ...*dirMember) []string {
	var all []string
	for _, m := range members {
		all = append(all, m.name+"="+m.peer)
	}
	return []string{"--initial-cluster", strings.Join(all, ",")}
}

// dirMounted returns a command that runs after the mounts, which end with it.
func dirMounted(mounts, program string, args ...string) *exec.Cmd {
	namespaces := "-m"
	if os.Getuid() != 0 {
		namespaces = "-rm"
	}
	return exec.Command("unshare", append([]string{namespaces, "sh", "-ec", mounts + "\nexec \"$@\"", "sh", program}, args...)...)
}

func (m *dirMember) launch(program string, more ...string) *process {
	args := memberFlags(m.name, m.client, m.peer, slices.Concat(m.flags, more)...)
	cmd := exec.Command(program, args...)
	if m.mounts != "" {
		cmd = dirMounted(m.mounts, program, args...)
	}
	if m.asNobody {
		must(m, os.Chmod(m.dir, 0o755))
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	}
	cmd.Env = m.env
	return m.spawn(cmd)
}

func (m *dirMember) etcdctl(args ...string) string {
	m.Helper()
	out, ok := m.command(peer("etcdctl"), append([]string{"--command-timeout=30s", "--dial-timeout=30s", "--endpoints", m.client}, args...)...)
	if !ok {
		m.Fatalf("etcdctl %v: %s", args, out)
	}
	return out
}

// sh runs a script in the trial's directory.
func (m *dirMember) sh(script string) {
	m.Helper()
	if out, ok := m.command("sh", "-ec", script); !ok {
		m.Fatalf("%s: %s", script, out)
	}
}

// fill runs a program until it has stored the key and the snapshot s.db, and ends it with the signal.
func (m *dirMember) fill(program string, signal syscall.Signal) {
	m.Helper()
	p := m.launch(program)
	if p.outcome(m.client, nil) != starts {
		m.Fatalf("%s does not start:\n%s", program, tail(p.output()))
	}
	m.etcdctl("put", "key", "value")
	m.etcdctl("snapshot", "save", "s.db")
	p.end(signal)
}

// restore runs etcdutl on s.db, for this member alone unless --initial-cluster follows.
func (m *dirMember) restore(directory string, more ...string) {
	m.Helper()
	args := []string{"snapshot", "restore", "s.db", "--data-dir", directory, "--name", m.name, "--initial-advertise-peer-urls", m.peer}
	if out, ok := m.command(peer("etcdutl"), slices.Concat(args, dirCluster(m), more)...); !ok {
		m.Fatal(out)
	}
}

// result starts the trial's server, describes what it then is, and kills it.
func (m *dirMember) result(more ...string) string { return m.describe(m.launch(m.program, more...)) }

func (m *dirMember) describe(p *process) string {
	m.Helper()
	defer p.end(syscall.SIGKILL)
	if p.outcome(m.client, nil) == refuses {
		return refuses
	}
	result := dirEmpty
	if strings.Contains(m.etcdctl("get", "key"), "value") {
		result = dirHasKey
	}
	if !strings.Contains(m.etcdctl("member", "list"), m.peer+",") {
		result += ", under another peer URL"
	}
	m.etcdctl("put", "key", "value")
	return result
}

// twice also restarts the member, which must then have the key that the first start has stored.
func (m *dirMember) twice() string {
	first := m.result()
	if first == refuses {
		return first
	}
	return first + "; then " + m.result()
}

// occupy listens at the URL until the test ends.
func (m *dirMember) occupy(url string) string {
	listener, err := net.Listen("tcp", local.Address(url))
	must(m, err)
	m.Cleanup(func() { _ = listener.Close() })
	return url
}

// fails starts the trial's server, which must exit with an error.
func (m *dirMember) fails(more ...string) {
	m.Helper()
	p := m.launch(m.program, more...)
	m.await("the start to fail", p.exited)
	if p.cmd.ProcessState.Success() {
		m.Fatalf("the start should have failed:\n%s", tail(p.output()))
	}
}

func (p *process) dirAwaitLog(phrase string) {
	p.trial.Helper()
	p.trial.await(fmt.Sprintf("%q in the log", phrase), func() bool { return strings.Contains(p.output(), phrase) })
}
