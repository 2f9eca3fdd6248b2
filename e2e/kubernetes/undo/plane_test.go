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
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

// A plane is a control plane with Kvorum as its store.
type plane struct {
	dir     string
	env     []string
	cluster *local.Cluster
	store   *clientv3.Client
	api     *dynamic.DynamicClient
	types   *discovery.DiscoveryClient
	layout
}

type layout struct {
	members, nodes int
	// encrypted is what the API server encrypts at rest.
	encrypted string
}

const (
	nothing    = ""
	secrets    = "secrets"
	everything = "*.*"
)

// The API server reads this file again every minute.
const encryption = `cat >encryption.new <<END
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [{resources: [%q], providers: [%s{identity: {}}]}]
END
mv encryption.new encryption.yaml`

const busyboxImages = `install -D "$(command -v busybox)" image/bin/busybox
install "$SUITE/testdata/serve" image/bin
for program in sh httpd wget nslookup awk cat mkdir; do ln -s busybox image/bin/$program; done
for tag in 1 2; do "$HERE/image.sh" localhost/busybox:$tag image busybox-$tag.tar /bin/sh; done`

func startPlane(t *testing.T, wanted layout) *plane {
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
	p := &plane{dir: dir, layout: wanted}
	p.cluster, err = local.New(*server, dir, p.members)
	must(t, err)
	must(t, p.cluster.StartAll(local.StartLimit))
	t.Cleanup(p.cluster.KillAll)
	p.store, err = p.cluster.Client()
	must(t, err)
	t.Cleanup(func() { p.store.Close() })

	p.env = append(os.Environ(), "SUITE="+here, "PATH="+filepath.Dir(*server)+":"+os.Getenv("PATH"), "KUBECACHEDIR="+dir+"/cache",
		"K8S_RUN="+dir+"/run", "K8S_CG="+filepath.Base(dir), fmt.Sprint("K8S_NODES=", p.nodes), "K8S_ETCD="+p.endpoints(),
		"K8S_IMAGES="+dir+"/busybox-1.tar "+dir+"/busybox-2.tar", fmt.Sprint("K8S_OWNER=", os.Getpid()),
		"HELM_CACHE_HOME="+dir+"/helm", "HELM_CONFIG_HOME="+dir+"/helm", "HELM_DATA_HOME="+dir+"/helm")
	const flags = "--etcd-compaction-interval=10s --encryption-provider-config=encryption.yaml --encryption-provider-config-automatic-reload"
	p.encrypt(t, p.encrypted)
	p.run(t, busyboxImages)
	t.Cleanup(func() { p.run(t, `cp -r run/log .; "$HERE/down.sh"`) })
	// The script has its own deadlines.
	up, err := suite.Output(p.command(time.Hour, `K8S_APISERVER_ARGS="`+flags+`" "$HERE/up.sh"`))
	must(t, err)
	t.Log(up)
	p.run(t, `openssl rand -hex 32 >backup.key
kubectl create -f "$SUITE/testdata/cluster.yaml"
kubectl wait --for=condition=Established --timeout=-1s crd --all`)
	// The new process knows these CRDs from its start.
	superviseControllerManager(t, p)
	config, err := clientcmd.BuildConfigFromFlags("", dir+"/run/admin.conf")
	must(t, err)
	config.QPS, config.WarningHandler = -1, rest.NoWarnings{}
	p.api, err = dynamic.NewForConfig(config)
	must(t, err)
	p.types, err = discovery.NewDiscoveryClientForConfig(config)
	must(t, err)
	return p
}

// encrypt can be called once with something to encrypt, because it makes a new key.
func (p *plane) encrypt(t *testing.T, resources string) {
	p.encrypted = resources
	if resources == nothing {
		p.run(t, fmt.Sprintf(encryption, secrets, ""))
	} else {
		p.run(t, fmt.Sprintf(encryption, resources, `{aesgcm: {keys: [{name: first, secret: "$(openssl rand -base64 32)"}]}}, `))
	}
}

// backupFlags are those of each command that writes or reads backups.
const backupFlags = " --encryption-key-file backup.key --scratch ."

func (p *plane) backUp(t *testing.T) {
	p.run(t, "exec kvorum backup run --keep-for 7d --destination $PWD/backups --endpoints "+p.endpoints()+backupFlags)
}

func (p *plane) endpoints() string { return strings.Join(p.cluster.Endpoints(), ",") }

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
	await(t, "the API server has created "+compactionKey, func() error {
		if p.get(t, compactionKey).Count == 0 {
			return errors.New("the key is missing")
		}
		return nil
	})
	return repeat(t, func() error {
		return suite.ErrorOf(p.store.Put(suite.Within(limit), compactionKey, "", clientv3.WithIgnoreValue()))
	})
}

func (p *plane) apiServerStart(t *testing.T) string {
	return p.run(t, "kubectl get --raw /metrics | grep ^process_start_time_seconds")
}
