//go:build linux

package operator

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"

	"kvorum.io/e2e/bench/measure"
)

// A kubelet does for the members' pods what the scheduler, a volume provisioner and the kubelets would.
type kubelet struct {
	api     *controlPlane
	members *members
	nodes   int
	created atomic.Int64
	failed  chan error
}

func startKubelet(api *controlPlane, members *members, nodes int) *kubelet {
	k := &kubelet{api: api, members: members, nodes: nodes, failed: make(chan error, 1)}
	watch := measure.Must(api.open("GET", "/api/v1/pods?watch=true&resourceVersion=0&timeoutSeconds=7200&labelSelector=kvorum.io/member", ""))
	go func() {
		defer watch.Body.Close()
		k.report(k.follow(json.NewDecoder(watch.Body)))
	}()
	return k
}

func (k *kubelet) report(err error) {
	if err != nil {
		select {
		case k.failed <- fmt.Errorf("the simulated kubelet: %w", err):
		default:
		}
	}
}

func (k *kubelet) follow(events *json.Decoder) error {
	for {
		var event struct {
			Type   string
			Object object
		}
		if err := events.Decode(&event); err != nil {
			return err
		}
		about := event.Object.Metadata
		k.members.update(about.Namespace, about.Name, func(m *member) { m.configHash = about.Annotations["kvorum.io/config-hash"] })
		if event.Type == "ADDED" {
			k.created.Add(1)
			go func() { k.report(k.run(event.Object)) }()
		}
	}
}

func (k *kubelet) run(pod object) (err error) {
	in, name := pod.Metadata.Namespace, pod.Metadata.Name
	var cluster, ordinal int
	_, err = fmt.Sscanf(in+" "+name, "team-%d demo-%d", &cluster, &ordinal)
	node, base := memberNode(cluster, ordinal, k.nodes), "/api/v1/namespaces/"+in
	call := func(method, path, body string) (found object) {
		if err == nil {
			found, err = parse(k.api.call(method, path, body))
		}
		return found
	}
	claim, volume := "", in+"-"+name
	for _, one := range pod.Spec.Volumes {
		claim = cmp.Or(claim, one.PersistentVolumeClaim.ClaimName)
	}
	if cluster == 0 {
		call("POST", "/api/v1/persistentvolumes", fmt.Sprintf(`{"metadata":{"name":%[1]q},"spec":{"capacity":{"storage":"8Gi"},"accessModes":["ReadWriteOnce"],
"csi":{"driver":"disk.example.com","volumeHandle":%[1]q},
"nodeAffinity":{"required":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"topology.kubernetes.io/zone","operator":"In","values":[%q]}]}]}}}}`, volume, zone(node)))
		call("PATCH", base+"/persistentvolumeclaims/"+claim, `{"spec":{"volumeName":"`+volume+`"}}`)
		call("PATCH", base+"/persistentvolumeclaims/"+claim+"/status", `{"status":{"phase":"Bound","capacity":{"storage":"8Gi"}}}`)
	}
	client, peer := call("GET", base+"/secrets/"+name+"-client-tls", ""), call("GET", base+"/secrets/"+name+"-peer-tls", "")
	pair, unusable := tls.X509KeyPair(client.file("tls.crt"), client.file("tls.key"))
	if err = cmp.Or(err, unusable); err != nil {
		return err
	}
	k.members.update(in, name, func(m *member) {
		m.certificate, m.loaded = &pair, [][]byte{1: client.file("tls.crt"), 3: peer.file("tls.crt"), 4: peer.file("ca.crt")}
	})
	if pod.Spec.NodeName != "" {
		return nil
	}
	_, err = k.api.call("POST", base+"/pods/"+name+"/binding", fmt.Sprintf(`{"metadata":{"name":%q},"target":{"name":%q}}`, name, nodeName(node)))
	now := time.Now().UTC()
	call("PATCH", base+"/pods/"+name+"/status", k.api.running(now, `"containerStatuses":`+started("kvorum", pod.Metadata.UID, now)))
	return err
}
