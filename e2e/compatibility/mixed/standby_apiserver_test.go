package mixed

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"
)

var apiserverProgram = flag.String("apiserver", "", "the kube-apiserver program")

const configMaps = "/api/v1/namespaces/default/configmaps"

type apiServer struct {
	*local.Member // only for its log
	url           string
	client        *http.Client
}

func startAPIServer(t *testing.T, store *local.Member) *apiServer {
	t.Helper()
	dir := t.TempDir()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	keyFile, tokenFile := filepath.Join(dir, "sa.key"), filepath.Join(dir, "tokens.csv")
	must(t, os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}), 0o600))
	must(t, os.WriteFile(tokenFile, []byte("test,admin,1,system:masters\n"), 0o600))
	port, err := local.FreePorts(1)
	must(t, err)
	cmd := exec.CommandContext(t.Context(), *apiserverProgram, "--etcd-servers", store.Client, "--cert-dir", dir,
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port", strconv.Itoa(port), "--endpoint-reconciler-type=none",
		"--service-cluster-ip-range=10.0.0.0/24", "--token-auth-file", tokenFile, "--service-account-issuer=https://kubernetes.default.svc",
		"--service-account-key-file", keyFile, "--service-account-signing-key-file", keyFile)
	process := &local.Member{Name: "kube-apiserver", LogTo: filepath.Join(dir, "apiserver.log")}
	must(t, process.Run(cmd))
	t.Cleanup(process.Kill)
	// The API server makes its own certificate.
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	a := &apiServer{process, fmt.Sprint("https://127.0.0.1:", port), client}
	eventually(t, a.Member, "readiness", func() bool {
		return a.status("GET", "/readyz", "") == http.StatusOK && a.status("GET", "/api/v1/namespaces/default", "") == http.StatusOK
	})
	return a
}

func (a *apiServer) request(method, path, body string) (*http.Response, error) {
	request, err := http.NewRequest(method, a.url+path, bytes.NewBufferString(body))
	if err != nil {
		return nil, err
	}
	request.Header = http.Header{"Authorization": {"Bearer test"}, "Content-Type": {"application/json"}}
	return a.client.Do(request)
}

func (a *apiServer) status(method, path, body string) int {
	response, err := a.request(method, path, body)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}

// The API server is never restarted, and one watch of its client stays open throughout.
func TestStandbyMovesAnAPIServerAndBack(t *testing.T) {
	if *apiserverProgram == "" {
		t.Skip("-apiserver is not given")
	}
	old := running(t, etcd(), 1)
	o := old.Members[0]
	address := newSwitch(t, o)
	api := startAPIServer(t, address.member)
	watch, err := api.request("GET", configMaps+"?watch=true", "")
	must(t, err)
	defer watch.Body.Close()
	var mutex sync.Mutex
	var seen []string
	go func() {
		for decoder := json.NewDecoder(watch.Body); ; {
			var event struct {
				Type   string
				Object struct{ Metadata struct{ Name string } }
			}
			if decoder.Decode(&event) != nil {
				return
			}
			mutex.Lock()
			seen = append(seen, event.Type+" "+event.Object.Metadata.Name)
			mutex.Unlock()
		}
	}()
	var want []string
	create := func(count int) {
		for range count {
			name := fmt.Sprint("map-", len(want))
			await(t, api.Member, name, func() bool {
				status := api.status("POST", configMaps, `{"metadata":{"name":"`+name+`"}}`)
				return status == http.StatusCreated || status == http.StatusConflict
			})
			want = append(want, "ADDED "+name)
		}
	}
	create(20)
	standby := standbyOf(t, 1, o)
	s := standby.Members[0]
	create(20)
	awaitVerified(t, s, revisionOf(t, login(t, "root", o)))
	following, mirrorLog := mirror(t, standby, old)
	must(t, following.Start())
	awaitLogged(t, mirrorLog, "waiting until the source is promoted")

	create(20)
	began := time.Now()
	address.leadTo(s)
	promote(t, s)
	create(1)
	t.Log("the API server wrote to Kvorum after", time.Since(began))
	create(20)

	address.leadTo()
	must(t, following.Process.Kill())
	_ = following.Wait()
	last, lastLog := mirror(t, standby, old, "--until-caught-up")
	if last.Run() != nil {
		t.Fatal(lastLog.Tail())
	}
	sameContent(t, s, o)
	address.leadTo(o)
	create(20)

	await(t, api.Member, "all events", func() bool {
		mutex.Lock()
		defer mutex.Unlock()
		return len(seen) >= len(want)
	})
	mutex.Lock()
	defer mutex.Unlock()
	if fmt.Sprint(seen) != fmt.Sprint(want) {
		t.Fatalf("the watch received %s instead of %s", seen, want)
	}
}
