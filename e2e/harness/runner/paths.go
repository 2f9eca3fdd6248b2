package main

// A row says which tests a change of some files runs. Both fields are lists with spaces between the items.
type row struct {
	// paths match the beginning of a file's path. An asterisk stands for any text.
	paths string
	// tests are names of steps, or else of suites.
	tests string
}

const (
	javaBuild    = "pom.xml mvnw .mvn/ "
	storeCode    = "store/*/src/main/ "
	storageCode  = "store/files/src/main/ store/raft/src/main/ store/mvcc/src/main/ "
	memberCode   = "store/protocol/src/main/ store/core/src/main/ store/member/src/main/ "
	operatorCode = "operator/*src/main/java/ operator/src/main/ crds/ charts/kvorum/ "
)

// everyChange runs whatever has changed. The quick Java tests include the randomized ones, with a few seeds.
const everyChange = "mvnw-test lint-scripts lint-prose"

// requiredRows always run for their paths. A test checks that all of them together fit changeLimit.
func requiredRows() []row {
	return []row{
		{javaBuild + "store/ discovery/ operator/", "java-simulations java-integration"},
		{javaBuild + "store/", "java-store-processes"},
		{javaBuild + "operator/ discovery/ store/client/ store/kubernetes/ store/native/", "java-operator-processes"},
		{javaBuild + "operator/kubernetes/ operator/src/ operator/pom.xml crds/", "apiserver"},
		{javaBuild + "*.java checks/", "lint-java"},
		{"*.go checks/", "lint-go"},
		{"*.*js operator/console/pom.xml checks/", "lint-js"},
		{javaBuild + "kvorum .ci/ .github/ crds/ e2e/ci e2e/*.go e2e/go. e2e/bench/ e2e/harness/ e2e/tools/docs/", "harness"},
		{"store/raft/model/ store/raft/src/main/", "model"},
		{"charts/ crds/", "chart"},
		{"*.md docs/ dev LICENSE NOTICE .editorconfig .gitignore .python-version", everyChange},
	}
}

// furtherRows run from the top, until the next step would exceed changeLimit. The rest is left to the full run.
func furtherRows() []row {
	return []row{
		// The main promises.
		{storeCode + "e2e/harness/ e2e/go. e2e/cluster e2e/with-cluster.sh", "differential-3"},
		{storeCode, "upgrade-from-" + lastRelease},
		{operatorCode + "README.md images/ e2e/kubernetes/", "real-node"},
		{storeCode + "e2e/harness/ e2e/go. e2e/cluster e2e/with-cluster.sh", "clientv3 etcdctl"},
		{storageCode + memberCode, "histories"},
		{"store/tools/src/main/*/undo/ store/tools/src/main/*/HistoryReplay store/kubernetes/", "k8s-undo"},
		{"pom.xml .mvn/ store/*pom.xml store/native/ store/*/main/resources/META-INF/ store/*/main/resources/application.", "native-analysis"},
		{"pom.xml store/*pom.xml", "clientv3 differential-3 gateway hostile upgrade-from-" + lastRelease},
		{"store/raft/ store/mvcc/ store/core/ store/client/ store/migration/ store/member/ store/repository/ operator/core/ operator/engine/", "java-exhaustive"},
		{storeCode + "e2e/harness/project/", "stored-data"},
		{storageCode + memberCode, "histories-snapshots"},

		// The suites' own files.
		{"e2e/compatibility/apps/", "apps pod-dns patroni-through-agent"},
		{"e2e/compatibility/clients/", "clients etcdctl commands clients-through-agent prometheus-targets"},
		{"e2e/compatibility/differential/", "differential differential-through-agent"},
		{"e2e/compatibility/earlier/ e2e/harness/project/", "earlier"},
		{"e2e/compatibility/java/", "java-examples"},
		{"e2e/compatibility/migration/", "migration"},
		{"e2e/compatibility/mixed/", "mixed mixed-conversions mixed-standbys standby diagnosis"},
		{"e2e/compatibility/startup/", "startup-all"},
		{"e2e/harness/peers/", "etcd-tests"},
		{"e2e/kubernetes/k8s/", "apiserver flood k8s-undo"},
		{"e2e/kubernetes/undo/", "k8s-undo k8s-undo-others"},
		{"e2e/release/", "release image-archives backup-timer debian-etcd"},
		{"e2e/reliability/disasters/", "disasters"},
		{"e2e/reliability/faults/", "faults"},
		{"e2e/reliability/histories/", "histories histories-mistakes histories-snapshots planted-bugs"},
		{"e2e/reliability/hostile/", "hostile"},
		{"e2e/reliability/roll/", "upgrade"},
		{"e2e/reliability/soak/", "soak"},
		{"e2e/reliability/space/", "space"},
		{"e2e/reliability/tenants/", "tenants"},
		{"e2e/tools/agent/", "agent through-agent"},
		{"e2e/tools/backup/", "backup"},
		{"e2e/tools/console/", "console"},
		{"e2e/tools/docker/", "docker"},
		{"e2e/tools/docs/", "manual"},
		{"e2e/tools/monitoring/", "dashboard"},

		// The parts of the product.
		{"discovery/ integrations/ crds/ release/maven.sh checks/api.sh", "api-of-libraries"},
		{"operator/console/", "console"},
		{"docs/upgrade.md", "earlier-differences"},
		{"docs/ kvorum", "manual"},
		{"docs/ CHANGELOG.md site/ e2e/tools/site/", "site"},
		{"store/tools/src/main/", "commands manual"},
		{"store/tools/src/main/ store/kubernetes/ store/server/src/main/ store/agent/src/main/*Options", "earlier-commands"},
		{"store/config/src/main/ store/server/src/main/ store/*/main/*/runtime/ store/*/main/*/tls/ store/*/main/*/x509/", "startup manual startup-all etcd-tests"},
		{"store/net/src/main/ store/runtime/src/main/", "gateway hostile tenants"},
		{"store/observability/src/main/", "observe dashboard flood tenants diagnosis"},
		{"store/agent/src/main/ e2e/kubernetes/app/", "agent through-agent pod-dns operator-sidecar operator-sidecar-harmless operator-sidecar-repair operator-rollouts-4 tenants"},
		{"store/bbolt/src/main/ store/migration/src/main/ store/*/main/*Conversion", "migration conversion mixed-conversions startup-all"},
		{"store/*/main/*Standby store/*/main/*/standby/ store/*/main/*/mirror/", "standby disasters mixed-standbys mixed"},
		{"store/repository/ store/*/main/*/backup/", "backup disasters backup-timer upgrade soak"},
		{memberCode, "differential-1 permissions observe etcd-tests histories-mistakes mixed planted-bugs flood space tenants"},
		{storageCode, "differential-1 faults histories-mistakes space soak upgrade"},
		{"discovery/ store/client/", "discovery java-examples tenants"},
		{"crds/ examples/ integrations/ docs/java.md", "java-examples"},
		{"store/native/", "native-planted"},
		{"charts/kvorum/dashboards/ charts/*/prometheusrule.yaml", "dashboard"},
		{"charts/kvorum-store/", "operator-without-operator"},
		{"release/debian/ docs/scheduled-backups.md", "backup-timer"},
		{"release/debian/ docs/debian.md", "debian-etcd"},
		{"release/ charts/ */src/main/dist/", "release"},
		{"Dockerfile compose.yaml .dockerignore .gitattributes mvnw .mvn/ images/ release/oci.py docs/docker.md", "image-archives docker"},
		{"store/tools/src/main/*/undo/ store/kubernetes/", "k8s-undo-others"},
		{operatorCode, "apiserver"},
		{operatorCode + "images/ e2e/kubernetes/k8s/ e2e/kubernetes/operator/", "scenarios"},
	}
}
