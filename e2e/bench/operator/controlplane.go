//go:build linux

package operator

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/harness/local"
)

// A controlPlane is etcd and kube-apiserver, with the chart's roles and webhook.
type controlPlane struct {
	ctx context.Context
	// host is a loopback address of this run alone, because the ports of members are fixed.
	host, url                 string
	adminToken, operatorToken string
	webhookPort, healthPort   int
	transport                 *http.Transport
	etcd                      *clientv3.Client
}

func startControlPlane(s *measure.Session, bin string) *controlPlane {
	port := measure.Must(local.FreePorts(5))
	c := &controlPlane{ctx: s.Limited(2 * time.Hour), host: fmt.Sprintf("127.74.%d.%d", port/256, port%256),
		adminToken: rand.Text(), operatorToken: rand.Text(), webhookPort: port + 3, healthPort: port + 4,
		transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, MaxIdleConnsPerHost: 512, DisableCompression: true}}
	c.url = fmt.Sprintf("https://%s:%d", c.host, port)
	etcd := fmt.Sprintf("http://%s:%d", c.host, port+1)
	start(s, "etcd", []string{"GOGC=400"}, filepath.Join(bin, "etcd"), "--data-dir", filepath.Join(s.Work, "etcd"), "--unsafe-no-fsync", "--log-level=error",
		"--listen-client-urls", etcd, "--advertise-client-urls", etcd, "--listen-peer-urls", fmt.Sprintf("http://%s:%d", c.host, port+2))
	c.etcd = measure.Must(clientv3.New(clientv3.Config{Endpoints: []string{etcd}}))
	s.Defer(func() { c.etcd.Close() })
	// A watch from version 1 is then too old for the API server.
	for range 3 {
		measure.Must(c.etcd.Put(s.Limited(time.Minute), "bench", ""))
	}
	key := filepath.Join(s.Work, "accounts.key")
	s.Exec(nil, "openssl", "ecparam", "-genkey", "-name", "prime256v1", "-noout", "-out", key)
	tokens := c.adminToken + ",admin,1,system:masters\n" + c.operatorToken + ",system:serviceaccount:kvorum-system:kvorum-operator,2,system:serviceaccounts\n"
	server := start(s, "apiserver", []string{"GOGC=300"}, filepath.Join(bin, "kube-apiserver"), "--etcd-servers", etcd, "--cert-dir", s.Work,
		"--bind-address", c.host, "--advertise-address", c.host, fmt.Sprint("--secure-port=", port), "--endpoint-reconciler-type=none",
		"--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file", key, "--service-account-signing-key-file", key,
		"--service-cluster-ip-range=10.96.0.0/16", "--authorization-mode=RBAC", "--token-auth-file", writeFile(s, "tokens", tokens),
		"--disable-admission-plugins=TaintNodesByCondition")
	err := s.Try(func() {
		measure.Await(s.Limited(3*time.Minute), func() bool { _, err := c.call("GET", "/readyz", ""); return err == nil })
	})
	measure.Require(err == nil, "kube-apiserver is not ready: %w\n%s", err, server.lastOutput())
	s.Exec([]string{"KUBECONFIG=" + kubeconfig(s, "admin", c.url, c.adminToken)}, filepath.Join(bin, "kubectl"), "--cache-dir", s.Work,
		"apply", "--server-side", "--validate=false", "-f", "../crds", "-f", "../charts/namespace.yaml", "-f", "../charts/bundle.yaml")
	c.routeWebhook()
	return c
}

// routeWebhook makes the API server call the operator on this machine, under the name in its certificate.
func (c *controlPlane) routeWebhook() {
	const services = "/api/v1/namespaces/kvorum-system/services"
	const webhook = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/kvorum-operator-kvorum-system"
	measure.Must(c.call("DELETE", services+"/kvorum-operator", ""))
	measure.Must(c.call("POST", services, fmt.Sprintf(`{"metadata":{"name":"kvorum-operator"},"spec":{"type":"ExternalName","externalName":%q}}`, c.host)))
	measure.Must(c.call("PUT", webhook, strings.ReplaceAll(measure.Must(c.call("GET", webhook, "")), `"port":443`, fmt.Sprint(`"port":`, c.webhookPort))))
}

func (c *controlPlane) open(method, path, body string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(c.ctx, method, c.url+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+c.adminToken)
	if method == "PATCH" {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	return c.transport.RoundTrip(request)
}

func (c *controlPlane) call(method, path, body string) (string, error) {
	response, err := c.open(method, path, body)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if response.StatusCode >= 300 {
		return "", fmt.Errorf("%s %s: %s", method, path, content)
	}
	return string(content), err
}

func writeFile(s *measure.Session, name, content string) string {
	path := filepath.Join(s.Work, name)
	measure.Check(os.WriteFile(path, []byte(content), 0o600))
	return path
}

func kubeconfig(s *measure.Session, name, url, token string) string {
	return writeFile(s, name+".conf", fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: bench
clusters: [{name: bench, cluster: {server: %q, insecure-skip-tls-verify: true}}]
users: [{name: bench, user: {token: %q}}]
contexts: [{name: bench, context: {cluster: bench, user: bench}}]
`, url, token))
}
