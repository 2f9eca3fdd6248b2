package main

import (
	"fmt"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

// storeChartLost installs the chart's default of one member, and deletes its PVC before any upgrade.
func storeChartLost(w *world) error {
	return w.withParentRelease("lost", func(b *parentRelease) error {
		const one, pod = "replicaCount=1", dependencyName + "-0"
		kubectl := func(args ...string) func() error {
			return func() error { return b.tool("kubectl", append([]string{"-n", b.namespace}, args...)...) }
		}
		upgrade := func(settings ...string) func() error {
			return func() error { return b.upgrade(append(settings, one)...) }
		}
		refuses := func(reason string) func() error {
			return func() error {
				return await("the member without data refuses to start", 3*time.Minute, func() error {
					if log := b.logs(b.namespace, pod); !strings.Contains(log, reason) {
						return fmt.Errorf("its log: %s", log)
					}
					return nil
				})
			}
		}
		restart := kubectl("delete", "pod", pod)
		ready := kubectl("wait", "--for=create", "--for=condition=Ready", "pod/"+pod, "--timeout=3m")
		return suite.InOrder(
			func() error { return b.dependOn("kvorum-store", "charts/kvorum-store") },
			func() error {
				return b.tool("kubectl", "label", "namespace", b.namespace, "pod-security.kubernetes.io/enforce=restricted")
			},
			upgrade(), ready,
			kubectl("delete", "pvc/data-"+pod, "pod/"+pod), refuses("This member has no data"),
			upgrade(), restart, refuses("couldn't find local name"),
			upgrade("emptyVolume=bootstrap"), restart, ready,
			func() error { return b.tool("helm", "uninstall", "shop", "-n", b.namespace) },
			kubectl("delete", "pvc/data-"+pod),
			upgrade(), ready,
			kubectl("get", "configmap", dependencyName+"-founded"))
	})
}
