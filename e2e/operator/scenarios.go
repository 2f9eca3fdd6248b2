package main

import "slices"

// scenarios run in this order: those from install on share one cluster, each leaves it Ready. Those from backup to
// final-backup share another, and each needs the one before; inject-fail-open and discovery need inject.
var scenarios = []scenario{
	{"definitions", 0, definitions},
	{"pod", 1, pod},
	{"members", 3, members},
	{"store-chart", 1, storeChart},
	{"store-chart-move", 1, storeChartMove},
	{"install", 1, install},
	{"helm-test", 1, helmTest},
	{"authentication", 1, authentication},
	{"scale", 1, scale},
	{"leader-transfer", 1, leaderTransfer},
	{"compaction", 1, compaction},
	{"configuration", 3, configuration},
	{"version", 1, version},
	{"growth", 1, growth},
	{"hibernate", 1, hibernate},
	{"native", 1, native},
	{"certificates", 1, certificates},
	{"connect-an-application", 1, connectAnApplication},
	{"collect-a-support-bundle", 1, collectASupportBundle},
	{"restore-application-users", 1, restoreApplicationUsers},
	{"inject", 1, inject},
	{"inject-fail-open", 1, failOpen},
	{"discovery", 1, discovery},
	{"backup", 1, backupTaken},
	{"backup-damaged", 1, backupDamaged},
	{"backup-s3", 1, backupS3},
	{"schedule", 1, scheduled},
	{"destroyed", 1, destroyed},
	{"restore-in-place", 1, restoreInPlace},
	{"final-backup", 1, finalBackup},
	{"backup-applied-again", 1, backupAppliedAgain},
	{"connect-during-bootstrap", 1, connectDuringBootstrap},
	{"delete-and-apply-again", 1, deleteAndApplyAgain},
	{"start-empty-on-request", 1, startEmptyOnRequest},
	{"restore-a-namespace", 1, restoreANamespace},
	{"damage-a-volume", 1, damageAVolume},
	{"deleted-by-mistake", 1, deletedByMistake},
	{"behind-a-load-balancer", 1, behindALoadBalancer},
	{"storage-class", 1, storageClass},
	{"standby", 1, standby},
	{"etcd-snapshot", 1, etcdSnapshot},
	{"quotas", 1, quotas},
	{"drain", 3, drain},
	{"plug", 3, plug},
	{"claim", 3, claim},
	{"delete-a-node", 3, deleteANode},
	{"abandon-a-node", 3, abandonANode},
	{"operator-killed", 3, operatorKilled},
	{"operator-upgraded", 1, operatorUpgraded},
	{"namespaces", 1, namespaces},
	{"quorum", 3, quorum},
	{"gone", 1, gone},
	{"first-week", 1, firstWeek},
}

// rolling are those that take a second version of the images, which costs minutes to make.
var rolling = []string{"pod", "members", "version", "operator-upgraded", "namespaces"}

func isRolling(s scenario) bool { return slices.Contains(rolling, s.name) }

// shortRun is what CI runs. The scenarios of the cluster "demo" and those of backups mostly wait, so they run side by side. None of them stops the operator.
func shortRun() []stage {
	return []stage{
		{laneOf("definitions", "install")},
		{
			laneOf("authentication", "growth", "scale", "leader-transfer", "compaction", "certificates", "connect-an-application", "inject", "discovery"),
			laneOf("helm-test", "backup", "schedule", "destroyed", "delete-and-apply-again"),
		},
		{laneOf("damage-a-volume"), laneOf("connect-during-bootstrap")},
	}
}

func laneOf(names ...string) lane {
	var found lane
	for _, name := range names {
		found = append(found, scenarios[slices.IndexFunc(scenarios, func(s scenario) bool { return s.name == name })])
	}
	return found
}
