// Package groups divides the operator's scenarios into runs that fit CI.
// The command `go run ./kubernetes/operator -short -group NAME` runs one group.
package groups

import "time"

// Group is a set of scenarios that needs nothing but a fresh Kubernetes cluster.
type Group struct {
	Name  string
	Nodes int
	// Time estimates a run with -short on two idle cores, including the images and the cluster's start.
	Time time.Duration
	// Stages run one after the other. A stage has lanes that run at the same time, and a lane
	// names scenarios that run in order.
	Stages [][][]string
}

// All returns every group. The group "native" needs GraalVM.
func All() []Group {
	return []Group{
		{"essentials", 1, 270 * time.Second, [][][]string{
			{{"readme", "install", "version"}},
		}},
		{"node-failures", 3, 390 * time.Second, [][][]string{
			{{"install", "drain", "plug", "claim", "quorum"}},
		}},
		{"deleted-node", 3, 420 * time.Second, [][][]string{
			{{"install", "damage-a-volume", "delete-a-node"}},
		}},
		{"abandoned-node", 3, 540 * time.Second, [][][]string{
			{{"install", "deleted-objects", "hibernate", "abandon-a-node"}},
		}},
		{"updates", 3, 360 * time.Second, [][][]string{
			{{"install", "configuration", "operator-killed", "operator-upgraded", "namespaces", "gone"}},
		}},
		{"revisions", 3, 420 * time.Second, [][][]string{
			{{"install-operator", "unproven-change"}},
		}},
		{"without-operator", 3, 360 * time.Second, [][][]string{
			{{"pod", "store-chart"}, {"store-chart-move"}, {"store-chart-lost"}},
			{{"members"}},
		}},
		{"maintenance", 1, 420 * time.Second, [][][]string{
			{{"definitions", "install", "helm-test"}},
			{
				{"authentication", "growth", "scale", "leader-transfer", "compaction", "certificates"},
				{"deleted-by-mistake", "behind-a-load-balancer"},
			},
		}},
		{"applications", 1, 390 * time.Second, [][][]string{
			{{"install"}},
			{
				{"connect-an-application", "collect-a-support-bundle", "inject"},
				{"quotas"},
			},
			{{"inject-fail-open", "discovery"}},
		}},
		{"sidecar", 1, 300 * time.Second, [][][]string{
			{{"install-operator", "inject-probes", "inject-dns", "inject-drain", "inject-outage"}},
		}},
		{"rollouts-4", 1, 360 * time.Second, [][][]string{
			{{"install-operator", "rollouts-4"}},
		}},
		{"rollouts-20", 1, 10 * time.Minute, [][][]string{
			{{"install-operator", "rollouts-20"}},
		}},
		{"sidecar-harmless", 1, 390 * time.Second, [][][]string{
			{{"install-operator", "inject-harmless"}},
		}},
		{"sidecar-repair", 3, 420 * time.Second, [][][]string{
			{{"inject-repair"}},
		}},
		{"backups", 1, 360 * time.Second, [][][]string{
			{{"install-operator", "backup"}},
			{{"schedule"}, {"backup-damaged", "backup-s3", "connect-during-bootstrap"}},
		}},
		{"single-members", 1, 420 * time.Second, [][][]string{
			{{"install-operator"}},
			{{"mtls-with-a-secret"}, {"feature-level", "backup-azure"}},
		}},
		{"restores", 1, 390 * time.Second, [][][]string{
			{{"install-operator"}},
			{
				{"backup", "destroyed", "restore-in-place", "final-backup"},
				{"backup-applied-again", "etcd-snapshot"},
			},
		}},
		{"undo", 1, 420 * time.Second, [][][]string{
			{{"install-operator"}},
			{{"chains", "advice"}, {"undo"}, {"undo-bucket"}},
		}},
		{"slow-members", 1, 420 * time.Second, [][][]string{
			{{"install-operator"}},
			{{"slow-start"}, {"slow-restore"}},
		}},
		{"spread", 3, 720 * time.Second, [][][]string{
			{{"install-operator", "pod-policy", "autoscaler", "spread-by-restart", "spread-by-replacement"}},
		}},
		{"status", 1, 600 * time.Second, [][][]string{
			{{"install-operator"}},
			{{"deleted-volume-in-a-trial"}, {"workload-changes"}},
			{{"true-status"}},
		}},
		{"volumes", 1, 330 * time.Second, [][][]string{
			{{"install-operator"}},
			{
				{"delete-and-apply-again", "start-empty-on-request", "storage-class"},
				{"restore-a-namespace"},
			},
		}},
		{"deleted-volumes", 3, 420 * time.Second, [][][]string{
			{{"install", "deleted-volumes", "deleted-volumes-scale-down"}},
		}},
		{"standby", 1, 420 * time.Second, [][][]string{
			{{"install-operator"}},
			{{"standby"}, {"restore-application-users"}},
		}},
		{"trust", 1, 420 * time.Second, [][][]string{
			{{"install-operator", "change-ca"}},
		}},
		{"trust-faults", 3, 420 * time.Second, [][][]string{
			{{"install-operator", "change-ca-interrupted"}},
		}},
		{"cert-manager", 1, 15 * time.Minute, [][][]string{
			{{"install-operator", "cert-manager"}},
		}},
		{"first-week", 1, 330 * time.Second, [][][]string{
			{{"first-week"}},
		}},
		{"rollback", 1, 420 * time.Second, [][][]string{
			{{"rollback"}},
		}},
		{"gitops", 1, 15 * time.Minute, [][][]string{
			{{"gitops"}},
		}},
		{"failed-restores", 3, 420 * time.Second, [][][]string{
			{{"install-operator", "failed-restores"}},
		}},
		{"native", 1, 20 * time.Minute, [][][]string{
			{{"install", "native", "certificates", "inject", "discovery"}},
		}},
	}
}
