//go:build linux

package large

import (
	"fmt"
	"math/rand/v2"
)

const (
	prefix     = "/registry/pods/"
	valueBytes = 2048
	// Consecutive objects go to different namespaces, so a list finds its values scattered over the disk.
	namespaces = 1000
)

func namespace(number int) string { return fmt.Sprintf("%steam-%04d/", prefix, number) }

func key(object int) string {
	return fmt.Sprintf("%scheckout-service-worker-6dfc5c7df4-%010d", namespace(object%namespaces), object)
}

// value is the same in every run. Like a pod, it mixes repeated field names with random ids and digests.
func value(object int) string {
	random := rand.New(rand.NewPCG(uint64(object), 1))
	text := fmt.Appendf(make([]byte, 0, 2*valueBytes), `{"kind":"Pod","apiVersion":"v1","metadata":{"name":"worker-%d","uid":"%016x%016x",`+
		`"labels":{"app.kubernetes.io/name":"checkout","pod-template-hash":"%08x"}},"status":{"containerStatuses":[`,
		object, random.Uint64(), random.Uint64(), random.Uint32())
	for container := 0; len(text) < valueBytes; container++ {
		text = fmt.Appendf(text, `{"name":"step-%d","ready":true,"restartCount":%d,"image":"registry.example.com/shop/worker:1.%d",`+
			`"containerID":"containerd://%016x%016x%016x%016x","resources":{"requests":{"cpu":"%dm","memory":"256Mi"}},`+
			`"state":{"running":{"startedAt":"2026-01-02T03:%02d:%02dZ"}},"volumeMounts":[{"name":"kube-api-access",`+
			`"mountPath":"/var/run/secrets/kubernetes.io/serviceaccount","readOnly":true}]},`,
			container, random.IntN(5), random.IntN(100), random.Uint64(), random.Uint64(), random.Uint64(), random.Uint64(),
			random.IntN(2000), random.IntN(60), random.IntN(60))
	}
	return string(text[:valueBytes])
}
