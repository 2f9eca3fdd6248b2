package startup

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"kvorum.io/e2e/harness/local"
)

// certCompare is compare for many inputs that share one start. try returns a result for each form.
func certCompare(t *testing.T, forms []*certForm, try func(*trial) []string) {
	t.Parallel()
	if *server == "" || *peers == "" {
		t.Fatal("-server and -peers are required")
	}
	var expected, actual []string
	run(t, peer("etcd"), func(tr *trial) string { expected = try(tr); return "" })
	_, output := run(t, *server, func(tr *trial) string { actual = try(tr); return "" })
	for i, form := range forms {
		t.Run(form.name, func(t *testing.T) {
			record(t, expected[i], actual[i])
			if !strings.HasPrefix(expected[i], form.want) {
				t.Errorf("The result on etcd is %q instead of %q, so the input is not what its name says.", expected[i], form.want)
			}
			in := input{differs: form.differs}
			if form.differs != nil {
				// A difference concerns the verdict, and not the details after it.
				expected[i], _, _ = strings.Cut(expected[i], ";")
				actual[i], _, _ = strings.Cut(actual[i], ";")
			}
			if problem := in.check(expected[i], actual[i], output); problem != "" {
				t.Errorf("%s\n  etcd:   %s\n  Kvorum: %s", problem, expected[i], actual[i])
			}
		})
	}
}

// certFlags writes a certificate and its key, and returns their flags. The prefix is "" or "peer-".
func (tr *trial) certFlags(prefix string, own *cert, trusted string) []string {
	return []string{"--" + prefix + "cert-file", tr.write(prefix+"tls.crt", certPEM(own)), "--" + prefix + "key-file", tr.write(prefix+"tls.key", own.keyPEM()),
		"--" + prefix + "trusted-ca-file", tr.write(prefix+"ca.crt", trusted), "--" + prefix + "client-cert-auth"}
}

// certCommand is the program for commands such as get: etcdctl, or kvorum itself.
func (tr *trial) certCommand() string {
	if tr.isEtcd() {
		return peer("etcdctl")
	}
	return tr.program
}

// certVerdict makes two connections, so that the second one resumes the session if it can.
func certVerdict(url string, config *tls.Config) string {
	config = config.Clone()
	config.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	client := http.Client{Timeout: local.StartLimit, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	var verdicts [2]string
	for i := range verdicts {
		verdicts[i] = certRefuses
		if response, err := client.Get(url + "/version"); err == nil {
			_ = response.Body.Close()
			verdicts[i] = certAccepts
		}
	}
	if verdicts[0] != verdicts[1] {
		return "first " + verdicts[0] + ", then " + verdicts[1]
	}
	return verdicts[0]
}

func (tr *trial) certDial(url string, config *tls.Config) *grpc.ClientConn {
	conn, err := grpc.NewClient(strings.TrimPrefix(url, "https://"), grpc.WithTransportCredentials(credentials.NewTLS(config)))
	must(tr, err)
	return conn
}

// certEnableAuth lets each user read the key with its own name. Only root can read the others.
func (tr *trial) certEnableAuth(conn *grpc.ClientConn) {
	defer conn.Close()
	auth, ctx := pb.NewAuthClient(conn), tr.Context()
	ok := func(_ any, err error) { must(tr, err) }
	for _, name := range certUsers {
		ok(auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Options: &authpb.UserAddOptions{NoPassword: true}}))
		ok(auth.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: name}))
		ok(auth.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: name, Perm: &authpb.Permission{Key: []byte(name)}}))
		ok(auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: name, Role: name}))
	}
	ok(auth.AuthEnable(ctx, &pb.AuthEnableRequest{}))
}

func (tr *trial) certUser(conn *grpc.ClientConn) string {
	defer conn.Close()
	ctx, cancel := context.WithTimeout(tr.Context(), local.StartLimit)
	defer cancel()
	for _, name := range append([]string{"root"}, certUsers...) {
		if _, err := pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: []byte(name)}); err == nil {
			return fmt.Sprintf("as %q", name)
		}
	}
	return "as no user"
}

// One member verifies every form on its client port and on its peer port.
func TestCertificatesOfCallers(t *testing.T) {
	c := certCatalogOnce()
	certCompare(t, c.forms, func(tr *trial) (results []string) {
		url, peerURL, own, crl := tr.url("https"), tr.url("https"), certLeaf(c.root), tr.write("crl", string(c.crl))
		flags := append(tr.certFlags("", own, c.trusted), tr.certFlags("peer-", own, c.trusted)...)
		if tr.start(memberFlags("m", url, peerURL, append(flags, "--client-crl-file", crl, "--peer-crl-file", crl)...)...).outcome(url, certPresenting(own)) != starts {
			tr.Fatal(tail(tr.output()))
		}
		tr.certEnableAuth(tr.certDial(url, certPresenting(own)))
		for _, form := range c.forms {
			result := certVerdict(url, form.config())
			if result == certAccepts {
				result += "; " + tr.certUser(tr.certDial(url, form.config()))
			}
			results = append(results, result+"; the peer port "+certVerdict(peerURL, form.config()))
		}
		return results
	})
}

// A certServer presents one form, and notes whether its first caller goes on after the handshake.
type certServer struct {
	url     string
	mutex   sync.Mutex
	verdict string
}

func (tr *trial) certServe(form *certForm) *certServer {
	config := form.config()
	config.NextProtos = []string{"h2", "http/1.1"}
	listener, err := tls.Listen("tcp", "127.0.0.1:0", config)
	must(tr, err)
	tr.Cleanup(func() { _ = listener.Close() })
	s := &certServer{url: "https://" + listener.Addr().String()}
	if form.host != "" {
		s.url = strings.Replace(s.url, "127.0.0.1", form.host, 1)
	}
	go func() {
		// Later callers wait in the backlog, which keeps them from retrying, unless their error is needed.
		for s.result() == "" || form.differs != nil && form.differs.cause != "" {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			s.judge(conn)
		}
	}()
	return s
}

// judge gives no verdict if the caller only ran out of time, which closes the connection without an alert about the certificate.
func (s *certServer) judge(conn net.Conn) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(local.StartLimit))
	_, err := io.ReadFull(conn, make([]byte, 1))
	s.mutex.Lock()
	defer s.mutex.Unlock()
	switch {
	case err == nil:
		s.verdict = certAccepts
	case strings.Contains(err.Error(), "tls: ") && !strings.Contains(err.Error(), "user canceled"):
		s.verdict = certRefuses
	}
}

func (s *certServer) result() string {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.verdict
}

func (tr *trial) certAwait(form *certForm, s *certServer) string {
	tr.await("a connection to the server of "+form.name, func() bool { return s.result() != "" })
	return s.result()
}

// certAwaitCause repeats the action until Kvorum has reported the cause of a refusal that is a difference.
func (tr *trial) certAwaitCause(form *certForm, action func()) {
	if form.differs != nil && !tr.isEtcd() {
		tr.await("the cause for "+form.name, func() bool {
			if strings.Contains(tr.output(), form.differs.cause) {
				return true
			}
			action()
			return false
		})
	}
}

// One command meets a server for every form. etcdctl is started for each, because it would try them in turn.
func TestCertificatesOfServersForCommands(t *testing.T) {
	c := certCatalogOnce()
	legacyName := &certForm{name: "host name only in the CN", want: certRefuses, host: "localhost", differs: certLegacy,
		chain: []*cert{certLeaf(c.root, certSubject(certCN(certUTF8, "localhost")), certWith(certSAN, nil), certUsageBits(0x80))}}
	forms := append([]*certForm{legacyName}, c.forms...)
	certCompare(t, forms, func(tr *trial) (results []string) {
		ca := tr.write("ca.crt", c.trusted)
		var servers []*certServer
		var urls []string
		for _, form := range forms {
			s := tr.certServe(form)
			servers, urls = append(servers, s), append(urls, s.url)
		}
		if !tr.isEtcd() {
			tr.start("status", "--cacert", ca, "--endpoints", strings.Join(urls, ","), "--dial-timeout", local.StartLimit.String())
		}
		for i, form := range forms {
			if tr.isEtcd() {
				p := tr.spawn(exec.Command(peer("etcdctl"), "get", "a", "--cacert", ca, "--endpoints", urls[i]))
				tr.certAwait(form, servers[i])
				p.end(syscall.SIGKILL)
			}
			results = append(results, tr.certAwait(form, servers[i]))
		}
		tr.killAll()
		for i, form := range forms {
			tr.certAwaitCause(form, func() {
				tr.command(tr.program, "get", "a", "--cacert", ca, "--endpoints", urls[i], "--dial-timeout", "5s")
			})
		}
		return results
	})
}

// One member has a peer for every form. The agent and the discovery of members use the same client.
func TestLongCertificatesOfServersForMembers(t *testing.T) {
	c := certCatalogOnce()
	certCompare(t, c.forms, func(tr *trial) (results []string) {
		peerURL := tr.url("https")
		cluster := "m=" + peerURL
		var servers []*certServer
		for i, form := range c.forms {
			servers = append(servers, tr.certServe(form))
			cluster += fmt.Sprintf(",p%d=%s", i, servers[i].url)
		}
		tr.start(memberFlags("m", tr.url("http"), peerURL, append(tr.certFlags("peer-", certLeaf(c.root), c.trusted), "--initial-cluster", cluster)...)...)
		for i, form := range c.forms {
			results = append(results, tr.certAwait(form, servers[i]))
		}
		for _, form := range c.forms {
			tr.certAwaitCause(form, func() {})
		}
		return results
	})
}

// certUnusual issues a certificate with several of the properties that the JDK objects to.
func certUnusual(ca *cert, more ...certOption) *cert {
	return certLeaf(ca, append([]certOption{certSubject(), certUsageBits(0x30), certNames(certText(certURI, "etcd-0"), certLoopback)}, more...)...)
}

// A cluster with unusual certificates serves every program, from the first command to a standby.
func TestLongCertificatesInEveryRole(t *testing.T) {
	tr := kvorumOnly(t)
	ca := certCA(nil, certSubject(), certKey(certRSA()))
	own, client := certUnusual(ca, certKey(certRSA())), certUnusual(ca, certKey(certEd25519()))
	urls, peerURLs := []string{tr.url("https"), tr.url("https")}, []string{tr.url("https"), tr.url("https")}
	flags := append(tr.certFlags("", own, certPEM(ca)), tr.certFlags("peer-", own, certPEM(ca))...)
	flags = append(flags, "--initial-cluster", "m0="+peerURLs[0]+",m1="+peerURLs[1])
	first := tr.start(memberFlags("m0", urls[0], peerURLs[0], flags...)...)
	tr.start(memberFlags("m1", urls[1], peerURLs[1], flags...)...)
	if first.outcome(urls[0], certPresenting(client)) != starts {
		t.Fatal(tail(tr.output()))
	}
	both := tr.write("client.pem", client.keyPEM()+certPEM(client))
	access := []string{"--endpoints", urls[0], "--cacert", "ca.crt", "--cert", both, "--key", both}
	for _, command := range [][]string{{peer("etcdctl"), "put", "a", "stored"}, {tr.program, "get", "a"}, {tr.program, "backup", "--destination", filepath.Join(tr.dir, "backups")}} {
		if output, ok := tr.command(command[0], append(append(command[1:], "--dial-timeout", "60s"), access...)...); !ok {
			t.Fatalf("%v fails: %s", command, output)
		}
	}
	agent, standby := tr.url("http"), tr.url("http")
	tr.start(append([]string{"agent", "--listen-client-urls", agent}, access...)...)
	tr.start(memberFlags("standby", standby, tr.url("http"), "--standby-of", urls[0], "--standby-cacert", "ca.crt", "--standby-cert", both, "--standby-key", both)...)
	for _, url := range []string{agent, standby} {
		tr.await("the key at "+url, func() bool {
			output, _ := tr.command(peer("etcdctl"), "get", "a", "--endpoints", url)
			return strings.Contains(output, "stored")
		})
	}
}
