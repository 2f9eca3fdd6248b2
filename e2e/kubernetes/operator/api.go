package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	coreGroup   = "/api/v1"
	kvorumGroup = "/apis/kvorum.io/v1alpha1"
)

// polled maps kubectl's names of the namespaced resources that scenarios poll to their API group and plural. Starting kubectl costs about 0.1 s of CPU time,
// so these are read over a connection that stays open.
var polled = map[string][2]string{
	"pod": {coreGroup, "pods"}, "pods": {coreGroup, "pods"}, "pvc": {coreGroup, "persistentvolumeclaims"}, "events": {coreGroup, "events"},
	"secret": {coreGroup, "secrets"}, "configmap": {coreGroup, "configmaps"},
	"kvc": {kvorumGroup, "kvorumclusters"}, "kvm": {kvorumGroup, "kvorummembers"}, "kvo": {kvorumGroup, "kvorumoperations"},
	"kvb": {kvorumGroup, "kvorumbackups"}, "kvbs": {kvorumGroup, "kvorumbackupschedules"}, "kvu": {kvorumGroup, "kvorumusers"},
}

// restPath translates the arguments of `kubectl get -n NAMESPACE RESOURCE [NAME | -l SELECTOR | --field-selector SELECTOR]`. It returns false for any other form.
func restPath(args []string) (string, bool) {
	if len(args) < 3 || args[0] != "-n" {
		return "", false
	}
	resource, known := polled[args[2]]
	path, rest := resource[0]+"/namespaces/"+args[1]+"/"+resource[1], args[3:]
	switch {
	case len(rest) == 0:
		return path, known
	case len(rest) == 1 && !strings.HasPrefix(rest[0], "-"):
		return path + "/" + rest[0], known
	case len(rest) == 2 && rest[0] == "-l":
		return path + "?labelSelector=" + url.QueryEscape(rest[1]), known
	case len(rest) == 2 && rest[0] == "--field-selector":
		return path + "?fieldSelector=" + url.QueryEscape(rest[1]), known
	}
	return "", false
}

// apiServer sends requests to the cluster's API server as its administrator.
type apiServer struct {
	url    string
	client *http.Client
}

// connect uses the certificates that up.sh has written.
func (k *kube) connect() error {
	server, err := k.ctl("config", "view", "-o", "jsonpath={.clusters[0].cluster.server}")
	if err != nil {
		return err
	}
	pki := filepath.Join(k.run, "pki")
	admin, err := tls.LoadX509KeyPair(filepath.Join(pki, "admin.crt"), filepath.Join(pki, "admin.key"))
	if err != nil {
		return err
	}
	ca, err := os.ReadFile(filepath.Join(pki, "ca.crt"))
	if err != nil {
		return err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{admin}}, ForceAttemptHTTP2: true}
	k.api = apiServer{url: server, client: &http.Client{Transport: transport, Timeout: time.Minute}}
	return nil
}

// call sends a YAML document, which may be empty, and returns the response. An error has the API server's message.
func (a apiServer) call(method, path, yaml string) (object, error) {
	request, err := http.NewRequest(method, a.url+path, strings.NewReader(yaml))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/yaml")
	response, err := a.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNotFound {
		return nil, fmt.Errorf("%w: %s", errNotFound, path)
	}
	var o object
	if err := json.NewDecoder(response.Body).Decode(&o); err != nil {
		return nil, fmt.Errorf("%s %s: %s: %w", method, path, response.Status, err)
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		return nil, fmt.Errorf("%s %s: %s: %s", method, path, response.Status, o.text("message"))
	}
	return o, nil
}
