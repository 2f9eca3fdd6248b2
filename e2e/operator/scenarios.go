package main

// scenario tests one promise.
type scenario struct {
	name    string
	nodes   int // how many it needs at least
	run     func(*world) error
	needs   string // the scenario whose objects it uses
	removes string // the scenario whose objects it deletes
	alone   bool   // It disturbs the operator, the CRDs or a node, so no other scenario may run beside it.
}

// scenarios run in this order unless a group gives another. Each one must also be in a group of the package groups.
var scenarios = []scenario{
	{name: "definitions", nodes: 0, run: definitions, alone: true},
	{name: "pod", nodes: 1, run: pod},
	{name: "members", nodes: 3, run: members, alone: true},
	{name: "store-chart", nodes: 1, run: storeChart},
	{name: "store-chart-move", nodes: 1, run: storeChartMove},
	{name: "install-operator", nodes: 1, run: installOperator},
	{name: "install", nodes: 1, run: install},
	{name: "helm-test", nodes: 1, run: helmTest, needs: "install-operator"},
	{name: "authentication", nodes: 1, run: authentication, needs: "install"},
	{name: "scale", nodes: 1, run: scale, needs: "install"},
	{name: "leader-transfer", nodes: 1, run: leaderTransfer, needs: "install"},
	{name: "compaction", nodes: 1, run: compaction, needs: "install"},
	{name: "configuration", nodes: 3, run: configuration, needs: "install"},
	{name: "version", nodes: 1, run: version, needs: "install"},
	{name: "growth", nodes: 1, run: growth, needs: "install"},
	{name: "hibernate", nodes: 1, run: hibernate, needs: "install"},
	{name: "native", nodes: 1, run: native, needs: "install"},
	{name: "certificates", nodes: 1, run: certificates, needs: "install"},
	{name: "change-ca", nodes: 1, run: changeCA, needs: "install-operator", alone: true},
	{name: "change-ca-interrupted", nodes: 3, run: changeCAInterrupted, needs: "install-operator", alone: true},
	{name: "mtls-with-a-secret", nodes: 1, run: mtlsWithASecret, needs: "install-operator"},
	{name: "cert-manager", nodes: 1, run: certManager, needs: "install-operator", alone: true},
	{name: "connect-an-application", nodes: 1, run: connectAnApplication, needs: "install-operator"},
	{name: "collect-a-support-bundle", nodes: 1, run: collectASupportBundle, needs: "install-operator"},
	{name: "restore-application-users", nodes: 1, run: restoreApplicationUsers, needs: "install-operator"},
	{name: "inject", nodes: 1, run: inject, needs: "install"},
	{name: "inject-fail-open", nodes: 1, run: failOpen, needs: "inject", alone: true},
	{name: "discovery", nodes: 1, run: discovery, needs: "inject", removes: "inject"},
	{name: "backup", nodes: 1, run: backupTaken, needs: "install-operator"},
	{name: "backup-damaged", nodes: 1, run: backupDamaged, needs: "backup"},
	{name: "backup-s3", nodes: 1, run: backupS3, needs: "backup"},
	{name: "backup-azure", nodes: 1, run: backupAzure, needs: "install-operator"},
	{name: "schedule", nodes: 1, run: scheduled, needs: "backup"},
	{name: "destroyed", nodes: 1, run: destroyed, needs: "backup", removes: "backup"},
	{name: "restore-in-place", nodes: 1, run: restoreInPlace, needs: "destroyed"},
	{name: "final-backup", nodes: 1, run: finalBackup, needs: "destroyed", removes: "destroyed"},
	{name: "backup-applied-again", nodes: 1, run: backupAppliedAgain, needs: "install-operator"},
	{name: "connect-during-bootstrap", nodes: 1, run: connectDuringBootstrap, needs: "install-operator"},
	{name: "delete-and-apply-again", nodes: 1, run: deleteAndApplyAgain, needs: "install-operator"},
	{name: "start-empty-on-request", nodes: 1, run: startEmptyOnRequest, needs: "install-operator"},
	{name: "restore-a-namespace", nodes: 1, run: restoreANamespace, needs: "install-operator"},
	{name: "damage-a-volume", nodes: 1, run: damageAVolume, needs: "install"},
	{name: "deleted-by-mistake", nodes: 1, run: deletedByMistake, needs: "install-operator"},
	{name: "behind-a-load-balancer", nodes: 1, run: behindALoadBalancer, needs: "install-operator"},
	{name: "storage-class", nodes: 1, run: storageClass, needs: "install-operator"},
	{name: "standby", nodes: 1, run: standby, needs: "install-operator"},
	{name: "etcd-snapshot", nodes: 1, run: etcdSnapshot, needs: "install-operator"},
	{name: "quotas", nodes: 1, run: quotas, needs: "install-operator"},
	{name: "slow-start", nodes: 1, run: slowStart, needs: "install-operator"},
	{name: "slow-restore", nodes: 1, run: slowRestore, needs: "install-operator"},
	{name: "pod-policy", nodes: 1, run: podPolicy, needs: "install-operator"},
	{name: "autoscaler", nodes: 3, run: autoscaler, needs: "install-operator", alone: true},
	{name: "drain", nodes: 3, run: drain, needs: "install", alone: true},
	{name: "plug", nodes: 3, run: plug, needs: "install", alone: true},
	{name: "claim", nodes: 3, run: claim, needs: "install"},
	{name: "delete-a-node", nodes: 3, run: deleteANode, needs: "install", alone: true},
	{name: "abandon-a-node", nodes: 3, run: abandonANode, needs: "install", alone: true},
	{name: "operator-killed", nodes: 3, run: operatorKilled, needs: "install", alone: true},
	{name: "operator-upgraded", nodes: 1, run: operatorUpgraded, needs: "install", alone: true},
	{name: "namespaces", nodes: 1, run: namespaces, needs: "install", alone: true},
	{name: "quorum", nodes: 3, run: quorum, needs: "install"},
	{name: "gone", nodes: 1, run: gone, needs: "install", removes: "install", alone: true},
	{name: "first-week", nodes: 1, run: firstWeek, alone: true},
}
