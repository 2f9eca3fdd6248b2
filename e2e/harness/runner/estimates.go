package main

import (
	"time"

	"kvorum.io/e2e/kubernetes/operator/groups"
)

// estimates gives the seconds that each step adds to a run on two slow cores with empty caches.
// For a step that shares the machine with another one, that is half of the time in a report.
func estimates() map[string]int {
	seconds := map[string]int{
		// Preparations.
		"package": 150, "etcd": 150, "etcd-3.5": 90, "go-programs": 40, "kubernetes-programs": 90, "s3-server": 40, "storage-emulators": 60,
		"build-" + lastRelease: 90, "images-" + lastRelease: 240, "flux": 120,
		// Java tests and linters.
		"mvnw-test": 660, "java-simulations": 150, "java-exhaustive": 1000,
		"java-integration": 290, "java-store-processes": 240, "java-operator-processes": 380, "apiserver": 280,
		"lint-java": 90, "lint-go": 100, "lint-js": 10, "lint-scripts": 20, "lint-prose": 20, "harness": 45, "chart": 10, "model": 60,
		// Compatibility.
		"clientv3": 40, "gateway": 20, "etcdctl": 20, "commands": 30, "differential-1": 30, "differential-3": 30, "etcd-tests": 410,
		"startup": 120, "startup-all": 480, "migration": 65, "conversion": 40, "standby": 85,
		"mixed": 210, "diagnosis": 150, "mixed-conversions": 180, "mixed-standbys": 360, "java-examples": 360,
		"api-of-libraries": 240, "earlier-commands": 140, "earlier-differences": 5,
		"jetcd": 60, "python": 30, "discovery": 35, "observe": 20, "permissions": 25, "dashboard": 25,
		"patroni": 70, "patroni-migration": 240, "coredns": 25, "node": 25, "pod-dns": 70,
		"clients-through-agent": 90, "patroni-through-agent": 70, "differential-through-agent": 40, "prometheus-targets": 35,
		// Reliability.
		"histories": 270, "histories-mistakes": 270, "histories-snapshots": 150, "planted-bugs": 110, "faults": 70, "hostile": 70,
		"soak": 280, "disasters": 145, "tenants": 500, "space": 510, "upgrade-from-" + lastRelease: 90, "stored-data": 120,
		// Tools, Kubernetes and packaging.
		"agent": 70, "backups": 360, "object-storage": 120, "backup-timer": 70, "debian-etcd": 120, "console": 150, "manual": 110, "site": 60,
		"real-node": 300, "k8s-undo": 800, "k8s-undo-others": 550, "flood": 70, "native-analysis": 470, "native-planted": 55, "release": 290, "image-archives": 55, "docker": 580,
	}
	for _, g := range groups.All() {
		seconds["operator-"+g.Name] = int(g.Time.Seconds())
	}
	return seconds
}

func (s selection) estimate() (total time.Duration) {
	seconds := estimates()
	for _, own := range s.steps {
		total += time.Duration(seconds[own.name]) * time.Second
	}
	return total
}
