//go:build linux

// Package operator measures one operator against a real kube-apiserver. Nodes, kubelets, volumes and all members are simulated.
package operator

import (
	"cmp"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"time"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/bench/report"
)

const podsPerWorkload = 10

// A run is one benchmark.
type run struct {
	*measure.Session
	nodes, pods, clusters int
	api                   *controlPlane
	proxy                 *proxy
	members               *members
	kubelet               *kubelet
	operator              *process
	informers             map[string]int
	newestDelta           backup
}

// Command is the command operator.
func Command(flags *flag.FlagSet) func(*measure.Session) {
	program := flags.String("operator", "../operator/target/kvorum-operator/bin/kvorum-operator", "the operator's program")
	bin := flags.String("k8s", cmp.Or(os.Getenv("K8S_BIN"), "kubernetes/k8s/bin"), "the directory of kube-apiserver, kubectl and etcd")
	idle := flags.Duration("idle", 2*time.Minute, "how long to measure the idle operator, which reads each cluster every two minutes")
	return func(s *measure.Session) {
		r := &run{Session: s, nodes: max(3, s.Scaled(5000)), pods: s.Scaled(20000), clusters: max(3, s.Scaled(300))}
		r.api = startControlPlane(s, *bin)
		r.proxy = startProxy(s, r.api)
		r.members = startMembers(s, r.api.host)
		r.kubelet = startKubelet(r.api, r.members, r.nodes)
		r.populate(*program)
		r.finishDeltas(s.Period(*idle) * 3 / 4)
		r.measureIdle(s.Period(*idle))
		r.measureWebhook()
		r.measureRelist()
		r.measureRepair()
		r.goal("peak resident memory, MiB", r.operator.peakMiB(), 512)
		r.add("live heap, MiB", r.operator.liveHeapMiB())
	}
}

func (r *run) add(label string, value float64) {
	log.Printf("%s: %s", label, report.Number(value))
	r.Results.Add(report.Kvorum, label, value)
}

func (r *run) goal(label string, value, limit float64) {
	r.add(label, value)
	if value > limit && !r.Trial {
		r.Missed = append(r.Missed, fmt.Sprintf("%s is %s, and the goal is %v", label, report.Number(value), limit))
	}
}

func (r *run) pause(duration time.Duration) {
	select {
	case <-time.After(duration):
	case <-r.Ctx.Done():
		measure.Check(r.Ctx.Err())
	case err := <-r.kubelet.failed:
		measure.Check(err)
	case <-r.operator.ended:
		measure.Check(fmt.Errorf("the operator has exited:\n%s", r.operator.lastOutput()))
	}
}

// await spends at most a twentieth of the time on checks.
func (r *run) await(what string, done func() bool) {
	log.Print("waiting until ", what)
	deadline := time.Now().Add(20 * time.Minute)
	for began := time.Now(); !done(); began = time.Now() {
		measure.Require(began.Before(deadline), "gave up waiting until %s", what)
		r.pause(min(10*time.Second, 250*time.Millisecond+20*time.Since(began)))
	}
}

// populate lets one operator create a cluster and admit a pod. The one that is measured starts among their copies.
func (r *run) populate(program string) {
	node := r.api.addNode()
	r.api.copyNode(node, 1, 3)
	r.startOperator(program, "-XX:TieredStopAtLevel=1")
	r.api.addCluster(namespace(0))
	r.await("the first cluster is ready", func() bool { return r.api.readyClusters(r.operator.name) == 1 })
	r.newestDelta = r.api.addBackups()
	r.awaitNoWrites()
	r.api.enableDeltas()
	r.awaitNoWrites()
	pod := r.api.inject(namespace(0), "")
	r.operator.stop()
	workloads := max(1, r.pods/podsPerWorkload)
	r.api.copyNode(node, 3, r.nodes)
	r.api.copyCluster(r.clusters, r.nodes)
	r.api.copyPod(pod, workloads, r.clusters, r.nodes)
	r.add("start until ready, s", measure.Timed(func() { r.startOperator(program, "") }))
	r.informers = r.proxy.informers()
	r.await("all clusters are ready", func() bool { return r.api.readyClusters(r.operator.name) == r.clusters })
	r.await("all workloads have users", func() bool { return r.members.users.Load() >= int64(workloads) })
}

func (r *run) awaitNoWrites() {
	r.proxy.lastWrite.Store(time.Now().Unix())
	r.await("the operator writes no more", func() bool { return time.Now().Unix()-r.proxy.lastWrite.Load() > 17 })
}

func (r *run) measureIdle(period time.Duration) {
	requests, writes, cpu, began := r.proxy.requests.Load(), r.proxy.writes.Load(), r.operator.cpuSeconds(), time.Now()
	log.Print("measuring the idle operator")
	compiling := r.operator.compilerSeconds()
	for i := 1; time.Since(began) < period; i++ {
		measure.Must(r.api.call("PATCH", "/api/v1/nodes/"+nodeName(i*37%r.nodes), fmt.Sprintf(`{"metadata":{"labels":{"change":"%d"}}}`, i)))
		r.pause(time.Until(began.Add(time.Duration(i) * time.Second)))
	}
	r.goal("requests per idle cluster and minute", float64(r.proxy.requests.Load()-requests)/float64(r.clusters)/time.Since(began).Minutes(), 2)
	r.goal("writes while idle", float64(r.proxy.writes.Load()-writes), 0)
	r.goal("CPU while idle, cores", (r.operator.cpuSeconds()-cpu)/time.Since(began).Seconds(), 0.2)
	r.add("of that, the JIT compiler, cores", (r.operator.compilerSeconds()-compiling)/time.Since(began).Seconds())
}

// measureWebhook includes the API server's own time for a dry run.
func (r *run) measureWebhook() {
	var millis []float64
	for i := range r.Size(300) {
		millis = append(millis, 1000*measure.Timed(func() { r.api.inject(namespace(i%r.clusters), "?dryRun=All") }))
	}
	slices.Sort(millis)
	r.add("median of a pod's admission, ms", report.Percentile(millis, 50))
	r.goal("p99 of a pod's admission, ms", report.Percentile(millis, 99), 100)
}

func (r *run) measureRelist() {
	watches := r.proxy.expireWatches(r.informers)
	r.proxy.throttling.Store(true)
	r.add("listing again after 410, with 429, s", measure.Timed(func() {
		r.await("all informers watch again", func() bool { return r.proxy.openWatches() >= watches })
	}))
	r.proxy.throttling.Store(false)
	r.add("watches that got 410", float64(watches))
	r.add("requests that got 429", float64(r.proxy.throttled.Load()))
}

// measureRepair deletes pods during the first 30 s of an outage, in which each reconciler meets each silent cluster.
func (r *run) measureRepair() {
	silent := max(1, r.clusters/6)
	for i := range silent {
		r.members.cluster(namespace(i)).silent.Store(true)
	}
	slowest := 0.0
	for i := silent; i < min(r.clusters, silent+10); i++ {
		r.pause(r.Period(3 * time.Second))
		created, began := r.kubelet.created.Load(), time.Now()
		measure.Must(r.api.call("DELETE", "/api/v1/namespaces/"+namespace(i)+"/pods/demo-2?gracePeriodSeconds=0", ""))
		for r.kubelet.created.Load() == created {
			measure.Require(time.Since(began) < 2*time.Minute, "the deleted pod in %s was not created again", namespace(i))
			r.pause(10 * time.Millisecond)
		}
		slowest = max(slowest, time.Since(began).Seconds())
	}
	r.goal("slowest new pod for a deleted one, while a sixth of the clusters is unreachable, s", slowest, 5)
}
