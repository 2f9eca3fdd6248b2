//go:build linux

package operator

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"log"
	"regexp"
	"strings"
	"time"

	"kvorum.io/e2e/bench/measure"
)

const version = "0.8.0"

// An object has the fields that the benchmark reads of any kind.
type object struct {
	Metadata struct {
		Name, Namespace, UID string
		Annotations          map[string]string
	}
	Spec struct {
		NodeName, ClusterIP string
		Volumes             []struct{ PersistentVolumeClaim struct{ ClaimName string } }
	}
	Status struct {
		Conditions                        []struct{ Type, Status, Reason, Message string }
		ClusterID, StartedAt, CompletedAt string
		Artefact                          struct{ Sha256 string }
	}
	Data  map[string]string
	Items []object
}

// file returns a value of a Secret.
func (o object) file(key string) []byte {
	content, _ := base64.StdEncoding.DecodeString(o.Data[key])
	return content
}

func parse(text string, err error) (o object, _ error) {
	if err == nil {
		err = json.Unmarshal([]byte(text), &o)
	}
	return o, err
}

func namespace(i int) string                     { return fmt.Sprintf("team-%04d", i) }
func nodeName(i int) string                      { return fmt.Sprintf("node-%05d", i) }
func memberNode(cluster, ordinal, nodes int) int { return 15*cluster%(nodes/3*3) + ordinal }
func zone(node int) string                       { return fmt.Sprint("zone-", node%3) }
func uid(kind, i int) string                     { return fmt.Sprintf("%08d-0000-4000-8000-%012d", kind, i) }

// repeated joins count copies of the format, which gets the number of each.
func repeated(count int, format string) string {
	items := make([]string, count)
	for i := range items {
		items[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(items, ",")
}

// store writes a copy of an admitted object to etcd, which takes a fraction of the time of its two requests.
func (c *controlPlane) store(key, original string, replacements ...string) {
	measure.Must(c.etcd.Put(c.ctx, "/registry/"+key, strings.NewReplacer(replacements...).Replace(original)))
}

// addNode creates a node with the 50 images that a kubelet reports at most.
func (c *controlPlane) addNode() string {
	const times = `"lastHeartbeatTime":"2026-01-01T00:00:00Z","lastTransitionTime":"2026-01-01T00:00:00Z"`
	return measure.Must(c.call("POST", "/api/v1/nodes", `{"metadata":{"name":"node-00000",
"labels":{"kubernetes.io/hostname":"node-00000","kubernetes.io/os":"linux","kubernetes.io/arch":"amd64","topology.kubernetes.io/zone":"zone-0",`+
		repeated(20, `"cloud.example.com/property-%d":"general-purpose"`)+`},"annotations":{`+repeated(5, `"cloud.example.com/note-%d":"a note about the instance node-00000"`)+`}},
"spec":{"providerID":"cloud:///zone-0/node-00000"},"status":{"capacity":{"cpu":"16","memory":"64Gi","pods":"110"},
"conditions":[{"type":"Ready","status":"True",`+times+`},`+repeated(4, `{"type":"Pressure%d","status":"False","message":"kubelet has no pressure",`+times+`}`)+`],
"images":[`+repeated(50, `{"names":["registry.example.com/applications/service-%[1]d@sha256:%064[1]d","registry.example.com/applications/service-%[1]d:1.0.0"],"sizeBytes":123456789}`)+`]}}`))
}

func (c *controlPlane) copyNode(node string, from, count int) {
	log.Printf("creating %d nodes of %d bytes", count, len(node))
	first := measure.Must(parse(node, nil)).Metadata.UID
	for i := from; i < count; i++ {
		c.store("minions/"+nodeName(i), node, nodeName(0), nodeName(i), zone(0), zone(i), first, uid(1, i))
	}
}

func (c *controlPlane) addNamespace(namespace string) {
	measure.Must(c.call("POST", "/api/v1/namespaces", `{"metadata":{"name":"`+namespace+`"}}`))
	measure.Must(c.call("POST", "/api/v1/namespaces/"+namespace+"/serviceaccounts", `{"metadata":{"name":"default"}}`))
}

// addCluster creates the README's cluster, with TLS and authentication.
func (c *controlPlane) addCluster(namespace string) {
	c.addNamespace(namespace)
	measure.Must(c.call("POST", "/apis/kvorum.io/v1alpha1/namespaces/"+namespace+"/kvorumclusters", `{"apiVersion":"kvorum.io/v1alpha1","kind":"KvorumCluster",
"metadata":{"name":"demo"},"spec":{"version":"`+version+`","replicas":3,"autoCompaction":{"retention":"1h"},"storage":{"size":"8Gi"},"auth":{"enabled":true}}}`))
}

// readyClusters counts the clusters that this operator has found healthy.
func (c *controlPlane) readyClusters(operator string) (count int) {
	for _, cluster := range measure.Must(parse(c.call("GET", "/apis/kvorum.io/v1alpha1/kvorumclusters", ""))).Items {
		healthy, managed, backedUp := false, false, true
		for _, one := range cluster.Status.Conditions {
			healthy = healthy || one.Type == "Ready" && one.Reason == "AllHealthy"
			backedUp = backedUp && (one.Type != "BackupHealthy" || one.Status != "False")
			managed = managed || one.Type == "Managed" && strings.Contains(one.Message, operator)
		}
		if healthy && managed && backedUp {
			count++
		}
	}
	return count
}

// inject creates the pod of a Deployment through the webhook.
func (c *controlPlane) inject(namespace, query string) string {
	pod := measure.Must(c.call("POST", "/api/v1/namespaces/"+namespace+"/pods"+query, `{"metadata":{"generateName":"web-0000-5d4f8c7b9-",
"labels":{"kvorum.io/inject":"demo","app":"web-0000","pod-template-hash":"5d4f8c7b9",`+repeated(4, `"example.com/label-%d":"production"`)+`},
"annotations":{"kvorum.io/prefixes":"shop/web-0000/","kvorum.io/register":"web-0000","kvorum.io/register-port":"8080","kvorum.io/dns":"true"},
"ownerReferences":[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"web-0000-5d4f8c7b9","uid":"web-0000","controller":true}]},
"spec":{"nodeName":"node-00000","containers":[{"name":"web","image":"registry.example.com/web-0000:1.0.0","ports":[{"containerPort":8080}],
"readinessProbe":{"httpGet":{"path":"/ready","port":8080}},"resources":{"requests":{"cpu":"100m","memory":"256Mi"}},
"env":[`+repeated(12, `{"name":"SETTING_%d","value":"a value of a usual length"}`)+`]}]}}`))
	measure.Require(strings.Contains(pod, `"name":"kvorum-agent"`), "a pod in %s got no agent", namespace)
	return pod
}

func (c *controlPlane) copyPod(admitted string, workloads, clusters, nodes int) {
	first := measure.Must(parse(admitted, nil)).Metadata
	now := time.Now().UTC()
	pod := measure.Must(c.call("PATCH", "/api/v1/namespaces/"+namespace(0)+"/pods/"+first.Name+"/status",
		c.running(now, `"initContainerStatuses":`+started("kvorum-agent", first.UID, now)+`,"containerStatuses":`+started("web", first.UID, now))))
	log.Printf("creating %d pods of %d bytes", workloads*podsPerWorkload, len(pod))
	token := regexp.MustCompile(`kube-api-access-\w+`).FindString(pod)
	for i := 1; i < workloads*podsPerWorkload; i++ {
		in, workload := namespace(i/podsPerWorkload%clusters), fmt.Sprintf("web-%04d", i/podsPerWorkload)
		name := fmt.Sprintf("%s-5d4f8c7b9-%05d", workload, i)
		c.store("pods/"+in+"/"+name, pod, first.Name, name, first.UID, uid(2, i), "web-0000", workload, namespace(0), in, nodeName(0), nodeName(i%nodes),
			token, fmt.Sprintf("kube-api-access-%05d", i), now.Format(time.RFC3339), now.Add(-time.Duration(i)*time.Second).Format(time.RFC3339))
	}
}

// running returns the status of a ready pod.
func (c *controlPlane) running(since time.Time, containers string) string {
	var conditions []string
	for _, name := range []string{"PodScheduled", "PodReadyToStartContainers", "Initialized", "ContainersReady", "Ready"} {
		conditions = append(conditions, fmt.Sprintf(`{"type":%q,"status":"True","lastTransitionTime":%q}`, name, since.Format(time.RFC3339)))
	}
	return fmt.Sprintf(`{"status":{"phase":"Running","podIP":%q,"conditions":[%s],%s}}`, c.host, strings.Join(conditions, ","), containers)
}

func started(container, id string, since time.Time) string {
	return fmt.Sprintf(`[{"name":%q,"image":"registry.example.com/web-0000:1.0.0","imageID":"registry.example.com/web-0000@sha256:%064d","containerID":"containerd://%s",
"ready":true,"started":true,"restartCount":0,"resources":{"requests":{"cpu":"100m","memory":"256Mi"}},"state":{"running":{"startedAt":%q}}}]`,
		container, 0, id, since.Format(time.RFC3339))
}
