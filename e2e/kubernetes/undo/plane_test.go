package undo

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/clientcmd"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

// A plane is a control plane with one node, and Kvorum as its store.
type plane struct {
	dir     string
	env     []string
	members *local.Cluster
	store   *clientv3.Client
	api     *dynamic.DynamicClient
	// encrypted is what the API server encrypts at rest.
	encrypted string
}

const (
	nothing    = ""
	secrets    = "secrets"
	everything = "*.*"
)

const encryption = `cat >encryption.yaml <<END
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [{resources: [%q], providers: [{aesgcm: {keys: [{name: first, secret: "$(openssl rand -base64 32)"}]}}]}]
END`

const busyboxImage = `install -D "$(command -v busybox)" image/bin/busybox
for program in sh httpd wget nslookup awk; do ln -s busybox image/bin/$program; done
"$HERE/image.sh" localhost/busybox:1 image busybox.tar /bin/sh`

func startPlane(t *testing.T, members int, encrypted string) *plane {
	here, err := os.Getwd()
	must(t, err)
	dir, err := os.MkdirTemp(*logs, "k8s-undo-")
	must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("data and logs are in", dir)
		} else {
			must(t, os.RemoveAll(dir))
		}
	})
	p := &plane{dir: dir, encrypted: encrypted}
	p.members, err = local.New(*server, dir, members)
	must(t, err)
	must(t, p.members.StartAll(local.StartLimit))
	t.Cleanup(p.members.KillAll)
	p.store, err = p.members.Client()
	must(t, err)
	t.Cleanup(func() { p.store.Close() })

	p.env = append(os.Environ(), "SUITE="+here, "PATH="+filepath.Dir(*server)+":"+os.Getenv("PATH"), "KUBECACHEDIR="+dir+"/cache",
		"K8S_RUN="+dir+"/run", "K8S_CG="+filepath.Base(dir), "K8S_NODES=1", "K8S_ETCD="+p.endpoints(), "K8S_IMAGES="+dir+"/busybox.tar",
		fmt.Sprint("K8S_OWNER=", os.Getpid()))
	flags := "--etcd-compaction-interval=10s"
	if encrypted != nothing {
		p.run(t, fmt.Sprintf(encryption, encrypted))
		flags += " --encryption-provider-config=encryption.yaml"
	}
	p.run(t, busyboxImage)
	t.Cleanup(func() { p.run(t, `cp -r run/log .; "$HERE/down.sh"`) })
	// The script has its own deadlines.
	up, err := suite.Output(p.command(time.Hour, `K8S_APISERVER_ARGS="`+flags+`" "$HERE/up.sh"`))
	must(t, err)
	t.Log(up)
	p.run(t, `openssl rand -hex 32 >backup.key
kubectl create -f "$SUITE/testdata/cluster.yaml"
kubectl wait --for=condition=Established --timeout=-1s crd --all`)
	config, err := clientcmd.BuildConfigFromFlags("", dir+"/run/admin.conf")
	must(t, err)
	config.QPS = -1
	p.api, err = dynamic.NewForConfig(config)
	must(t, err)
	return p
}

func (p *plane) endpoints() string { return strings.Join(p.members.Endpoints(), ",") }

// command prepares a script for the shell of an administrator, who has kubectl and kvorum.
func (p *plane) command(limit time.Duration, script string) *exec.Cmd {
	cmd := exec.CommandContext(suite.Within(limit), "bash", "-c", `. "$SUITE/../k8s/env.sh"; set -e; `+script)
	cmd.Dir, cmd.Env, cmd.WaitDelay = p.dir, p.env, 10*time.Second
	return cmd
}

func (p *plane) run(t *testing.T, script string) string {
	t.Helper()
	out, err := suite.Output(p.command(limit, script))
	must(t, err)
	return out
}

func (p *plane) get(t *testing.T, key string, options ...clientv3.OpOption) *clientv3.GetResponse {
	t.Helper()
	found, err := p.store.Get(suite.Within(limit), key, options...)
	must(t, err)
	return found
}

// compactionKey has the revision of the last compaction. An API server skips its turn if another client has written this key since its last one.
const compactionKey = "compact_rev_key"

// awaitTwoCompactions returns when the API server has compacted the present revision, and then once more.
func (p *plane) awaitTwoCompactions(t *testing.T) {
	revision := p.get(t, compactionKey).Header.Revision
	for range 2 {
		await(t, fmt.Sprint("the API server has compacted revision ", revision), func() error {
			if _, err := p.store.Get(suite.Within(limit), compactionKey, clientv3.WithRev(revision)); !errors.Is(err, rpctypes.ErrCompacted) {
				return errors.Join(errors.New("it is not compacted"), err)
			}
			return nil
		})
		var err error
		revision, err = strconv.ParseInt(string(p.get(t, compactionKey).Kvs[0].Value), 10, 64)
		must(t, err)
	}
}

// postponeCompactions makes up for the short interval. With the default one, a user has five minutes to paste the command.
func (p *plane) postponeCompactions(t *testing.T) (resume func()) {
	return repeat(t, func() error {
		return suite.ErrorOf(p.store.Put(suite.Within(limit), compactionKey, "", clientv3.WithIgnoreValue()))
	})
}

func (p *plane) apiServerStart(t *testing.T) string {
	return p.run(t, "kubectl get --raw /metrics | grep ^process_start_time_seconds")
}
