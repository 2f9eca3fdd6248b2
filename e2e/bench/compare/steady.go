package compare

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
	restclient "k8s.io/client-go/rest"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/bench/report"
	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

// An apiServer is a kube-apiserver without controllers, and its store.
type apiServer struct {
	measure.Cluster
	configMaps typed.ConfigMapInterface
}

// steady measures the rate of an ordinary Kubernetes cluster, from the third minute on. The full rate comes last, because it would warm a JVM up.
func steady(c comparison) {
	c.Exec(nil, "kubernetes/k8s/build.sh", "control")
	light := func(duration time.Duration) measure.Load {
		return measure.Load{Workers: 16, For: duration, Interval: time.Second / 100}
	}
	var servers []apiServer
	for _, server := range c.Servers {
		began := time.Now()
		s := startAPIServer(c.withTLS(server))
		if server.Name == report.Kvorum || server.Name == report.Old {
			s.create(light(max(time.Second, c.Period(2*time.Minute)-time.Since(began))))
		} else {
			// Without a JIT compiler, only the number of objects matters.
			s.create(measure.Load{Workers: 16, Count: c.Size(10_000)})
		}
		servers = append(servers, s)
	}
	inTurns := func(turn func(apiServer)) {
		for round := range c.Rounds {
			for _, s := range measure.InTurn(servers, round) {
				turn(s)
			}
		}
	}
	inTurns(func(s apiServer) {
		var result measure.Result
		used := s.Using(func() { result = s.create(light(c.Period(8 * time.Second))) })
		s.Note("100 objects a second through kube-apiserver: CPU, µs", used.CPUSeconds*1e6/float64(result.Ops))
		s.Note("100 objects a second through kube-apiserver: mean latency, ms", result.MeanMillis)
	})
	inTurns(func(s apiServer) {
		s.Note("An idle kube-apiserver: CPU, millicores", 1000*s.Cores(func() { measure.Check(suite.Pause(c.Ctx, c.Period(5*time.Second))) }))
	})
	for _, s := range servers {
		s.Note("An idle kube-apiserver: anonymous memory, MiB", s.Usage().AnonymousMiB)
	}
	inTurns(func(s apiServer) {
		s.Note("64 callers through kube-apiserver: throughput, /s", s.create(measure.Load{Workers: 64, Count: c.Scaled(3000)}).Rate()).Gate = true
	})
}

func (s apiServer) create(load measure.Load) measure.Result {
	data := map[string]string{"text": strings.Repeat("x", 2000)}
	return s.Run(load, func(c measure.Call) error {
		return suite.ErrorOf(s.configMaps.Create(c, &core.ConfigMap{ObjectMeta: meta.ObjectMeta{GenerateName: "load-"}, Data: data}, meta.CreateOptions{}))
	})
}

func startAPIServer(c measure.Cluster) apiServer {
	port, token, tlsDir := measure.Must(local.FreePorts(1)), rand.Text(), c.Certificates(measure.RSA)
	key, tokens := tlsDir+"/server.key.insecure", filepath.Join(c.Dir, "tokens")
	measure.Check(os.WriteFile(tokens, []byte(token+",bench,1,system:masters\n"), 0o600))
	process := exec.Command(filepath.Join(cmp.Or(os.Getenv("K8S_BIN"), "kubernetes/k8s/bin"), "kube-apiserver"), append(c.TLSFlags("--etcd-cafile", "--etcd-certfile", "--etcd-keyfile"),
		"--etcd-servers="+strings.Join(c.URLs, ","), fmt.Sprint("--secure-port=", port), "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
		"--endpoint-reconciler-type=none", "--tls-cert-file="+tlsDir+"/server.crt", "--tls-private-key-file="+key, "--token-auth-file="+tokens,
		"--authorization-mode=RBAC", "--service-account-key-file="+key, "--service-account-signing-key-file="+key,
		"--service-account-issuer=https://localhost", "--service-cluster-ip-range=10.96.0.0/24")...)
	log := measure.Must(os.Create(filepath.Join(c.Dir, "apiserver.log")))
	defer log.Close()
	process.Stderr = log
	measure.Check(process.Start())
	c.Defer(func() { _ = process.Process.Kill(); _ = process.Wait() })
	client := measure.Must(typed.NewForConfig(&restclient.Config{Host: fmt.Sprint("https://127.0.0.1:", port), BearerToken: token, QPS: -1,
		TLSClientConfig: restclient.TLSClientConfig{CAFile: tlsDir + "/ca.crt"}}))
	err := c.Try(func() {
		ctx := c.Limited(3 * time.Minute)
		measure.Await(ctx, func() bool { return suite.ErrorOf(client.Namespaces().Get(ctx, "default", meta.GetOptions{})) == nil })
	})
	said := measure.Must(os.ReadFile(log.Name()))
	measure.Require(err == nil, "kube-apiserver is not ready: %w\n%s", err, said[max(0, len(said)-1000):])
	return apiServer{c, client.ConfigMaps("default")}
}
