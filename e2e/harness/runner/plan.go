package main

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"kvorum.io/e2e/harness/project"
	"kvorum.io/e2e/kubernetes/operator/groups"
)

// Lanes are the parallel jobs of the workflows.
const (
	unit          = "unit"
	integration   = "integration"
	compatibility = "compatibility"
	reliability   = "reliability"
	tools         = "tools"
	kubernetes    = "kubernetes"
	packaging     = "packaging"
	extended      = "extended"
	// withGraalVM has what runs only when it is named, as the scheduled workflow does.
	withGraalVM = "graalvm"
)

var (
	javaLanes     = []string{unit, integration}
	operatorLanes = []string{"operator-1", "operator-2", "operator-3", "operator-4", "operator-5", "operator-6"}
	endToEndLanes = append([]string{compatibility, reliability, tools, kubernetes, packaging, extended}, operatorLanes...)
	fullLanes     = slices.Concat(javaLanes, endToEndLanes)
	allLanes      = slices.Concat(fullLanes, []string{longRun, withGraalVM})
)

const (
	lastRelease = project.LastRelease
	maven       = "../mvnw -B --no-transfer-progress"
	seededMaven = maven + ` -Dkvorum.seed="$SEED" -Draft.sim.first="$SEED"`
	// Without -v, Go does not report the tests that it skips.
	goTest = "go test -count=1 -v -timeout 0 "
	// With these options Maven writes no classes or jars, which other steps are using.
	prebuilt = "-Dkvorum.prebuilt=true -Dkvorum.jar.phase=none"
	// These classes need more time than all other exhaustive tests together. The first pattern is Surefire's default.
	withoutLongestSweeps = `'-Dsurefire.excludes=**/*$*,RepositoryLimitsTest,EtcdConversionTest,CronTest,SchedulePlannerTest,` +
		`ClusterFieldsTest,DeletedVolumesTest,StorageClassModelTest,TrustHistoriesTest'`
)

var (
	quick    = jvmOptions{quick: true}
	recorded = jvmOptions{quick: true, record: true}

	built           = []string{"package"}
	builtWithGo     = []string{"package", "go-programs"}
	builtWithEtcd   = []string{"package", "go-programs", "etcd"}
	builtWithPlane  = []string{"package", "go-programs", "etcd", "kubernetes-programs"}
	clusterPrograms = []requirement{curl, jq, openssl, python}
	faultPrograms   = []requirement{root, loopDevice, gcc, ip, mkfs, nft}
	nodePrograms    = append([]requirement{root, busybox, containerd, gcc, ip, nft}, clusterPrograms...)
)

// newPlan lists the suites in the order in which they should start: the longest first, so that none is left running alone at the end.
func newPlan(s settings) plan {
	p := plan{preparations: preparations(s), suites: []suite{
		{"test", unit, "the README's test command passes", []step{
			{name: "mvnw-test", run: `if [ -n "$TEST_LOG" ]; then grep -a "Tests run:" "$TEST_LOG"; if grep -a '^.WARNING. .*[.]java:' "$TEST_LOG"; then echo "The compiler has warned; see above."; exit 1; fi; else ` + seededMaven + " test; fi", cores: 2, skips: skipsOnThisMachine()},
		}},
		{"k8s", kubernetes, "the chart renders, the README's steps work, and the operator performs a rolling update on a real node", []step{
			scenarios(s, "real-node", "essentials"),
			{name: "chart", run: `HELM=${K8S_BIN:-$PWD/kubernetes/k8s/bin}/helm ../charts/check.sh`, needs: []string{"kubernetes-programs"}, cores: 0.2},
		}},
		{"k8s-undo", kubernetes, "deleted and undo bring back whole accidents with their pods and volumes, also with encryption at rest, from backups and after a kill", []step{
			{name: "k8s-undo", run: goTest + `./kubernetes/undo -run TestAccidents -server "$SERVER" -logs "$WORK"`, needs: builtWithPlane, requires: nodePrograms, cores: 1, jvm: recorded},
			{name: "k8s-undo-others", run: goTest + `./kubernetes/undo -skip TestAccidents -server "$SERVER" -logs "$WORK"`, needs: builtWithPlane, requires: nodePrograms, cores: 1, jvm: recorded},
		}},
		{"pod-dns", kubernetes, "a pod resolves names through its agent", []step{
			{name: "pod-dns", run: `compatibility/apps/run.sh pod-dns "$SERVER"`, needs: builtWithGo, requires: []requirement{root, curl, gcc, haproxy, ip, musl, nginx, venv}, cores: 1, jvm: recorded},
		}},
		{"java-integration", integration, "the Java tests with real timeouts and processes pass", []step{
			javaIntegration("java-integration", "-T2 -Dkvorum.its.skip=true"),
			javaIntegration("java-store-processes", "-Dkvorum.integration.skip=true -Dkvorum.its.reports=store-failsafe-reports -pl store/server -am"),
			javaIntegration("java-operator-processes", "-T2 -Dkvorum.integration.skip=true '-Dkvorum.its=**/*IT.java, !**/kubernetes/*, !io/kvorum/server/**'"),
		}},
		{"native-analysis", packaging, "GraalVM's static analysis accepts the native executable, and rejects a planted fault", []step{
			{name: "native-analysis", run: "../store/native/analyze", needs: built, requires: []requirement{gcc}, cores: 1},
			{name: "native-planted", run: "../store/native/analyze --planted", needs: built, after: []string{"native-analysis"}, requires: []requirement{gcc}, cores: 1},
		}},
		{"soak", extended, "a cluster does not grow under months of compressed load", []step{
			{name: "soak", run: goTest + `./reliability/soak -server "$SERVER" -seed "$SEED" -rounds ` + pick(s, "20", "200"), needs: builtWithGo, cores: 1, jvm: quick},
		}},
		{"histories", reliability, "clients see nothing impossible while several faults overlap", histories(s)},
		{"disasters", reliability, "a primary, its standby and their backups come through sequences of disasters", []step{disasters(s)}},
		{"tenants", reliability, "the bugs of one application do not harm another one", []step{
			{name: "tenants", run: goTest + `./reliability/tenants -server "$SERVER" -old "$(reliability/roll/build.sh ` + lastRelease + `)" -logs "$WORK" -seed "$SEED"` + pick(s, "", " -pairs all"),
				needs: append([]string{"build-" + lastRelease}, builtWithGo...), cores: 2, jvm: quick},
		}},
		{"planted", extended, "the history checker finds bugs that are planted in the server", []step{
			{name: "planted-bugs", run: `go run ./reliability/histories/planted -server "$JVM_BUILD/bin/kvorum" ` + pick(s, "-only lease", ""), needs: builtWithGo, requires: faultPrograms, cores: 1},
		}},
		{"apiserver", kubernetes, "kube-apiserver runs on Kvorum; the operator runs on an API server", []step{
			{name: "apiserver", run: `./with-cluster.sh ENDPOINTS "$SERVER" 3 kubernetes/k8s/control-plane.sh smoke operator`, needs: builtWithPlane,
				requires: clusterPrograms, cores: 1, jvm: quick},
		}},
		{"clientv3", compatibility, "etcd's Go client and the JSON gateway work", []step{client("clientv3").retriedBy(timeoutsOfChecks), client("gateway")}},
		{"clients", extended, "jetcd, python-etcd3, gRPC resolvers and the Grafana dashboard work unmodified; the alerts on repairs fire", clients(s)},
		{"hostile", reliability, "bad input crashes no member and takes bounded memory", []step{
			{name: "hostile", run: `go run ./reliability/hostile -server "$SERVER" -seed "$SEED"`, needs: builtWithGo, cores: 0.8, retry: timeoutsOfChecks},
		}},
		{"agent", tools, "reads through the agent never go back while members fail", onlyLong(s, []step{
			{name: "agent", run: `go run ./tools/agent -server "$SERVER"`, needs: builtWithGo, cores: 1, jvm: jvmOptions{quick: true, record: s.long}, retry: timeoutsOfChecks},
		}, step{name: "etcd-tests-through-agent", run: "harness/peers/conformance/suite.sh agent", needs: []string{"package", "older-etcd"}, cores: 2, retry: timeoutsOfEtcdTests})},
		{"through-agent", extended, "the clients, Patroni and random requests work through an agent with authentication, and Prometheus finds its targets", []step{
			client("clients-through-agent", venv), application("patroni-through-agent"), differentialThroughAgent(s), client("prometheus-targets", prometheus),
		}},
		{"backup", extended, "backups into a folder, S3, Azure and Google storage restore and verify", onlyLong(s, []step{
			{name: "backups", run: `tools/backup/run.sh "$SERVER" ` + pick(s, "-short", "-measure"), needs: []string{"package", "go-programs", "s3-server", "storage-emulators"},
				requires: []requirement{curl, openssl, python}, cores: 1, jvm: recorded, retry: timeoutsOfChecks},
			{name: "object-storage", run: "tools/backup/check.sh " + prebuilt, needs: []string{"package", "s3-server", "storage-emulators"}, requires: []requirement{curl, python}, cores: 0.5},
		}, step{name: "object-storage-tls", run: "TLS=1 tools/backup/check.sh " + prebuilt, needs: []string{"package", "s3-server", "storage-emulators"}, cores: 0.5})},
		{"upgrade", reliability, "the data directories and backups of every release open; members roll from the last release and back under load", []step{
			{name: "upgrade-from-" + lastRelease, run: `reliability/roll/last-release.sh "$(reliability/roll/build.sh ` + lastRelease + `)" "$SERVER"`,
				needs: append([]string{"build-" + lastRelease}, builtWithEtcd...), requires: []requirement{python}, cores: 1, jvm: quick},
			{name: "stored-data", run: goTest + `./reliability/roll -run StoredData -server "$SERVER"`, needs: builtWithGo,
				requires: []requirement{program("xz", "xz-utils")}, cores: 1, jvm: quick},
		}},
		{"space", reliability, "full volumes lose nothing, and are freed as the manual says; leases survive paused members; causes of slowness are named", []step{
			{name: "space", run: goTest + `./reliability/space -server "$SERVER" -old "$(reliability/roll/build.sh ` + lastRelease + `)"`,
				needs: append([]string{"build-" + lastRelease}, builtWithGo...), requires: []requirement{root, loopDevice, program("mkfs.btrfs", "btrfs-progs")}, cores: 1, jvm: quick},
			{name: "diagnosis", run: goTest + `./compatibility/mixed -run ^TestDiagnosis -server "$JVM_BUILD/bin/kvorum" -peers "$PEERS_BIN" -previous "$(reliability/roll/build.sh ` + lastRelease + `)"`,
				needs: append([]string{"build-" + lastRelease}, builtWithEtcd...), requires: []requirement{root}, cores: 1, jvm: quick},
		}},
		{"timer", reliability, "the backup timer of the Debian package works under systemd", []step{
			{name: "backup-timer", run: `release/timer.sh "$SERVER"`, needs: built, requires: []requirement{root, curl, openssl, prometheus, systemd}, cores: 1},
		}},
		{"mixed", extended, "Kvorum converts etcd's directories, and the two refuse to mix otherwise; a standby survives disasters of its source, and moves a kube-apiserver; metrics match etcd's", []step{
			mixed("mixed-standbys", "-run '^TestStandby'"), mixed("mixed-conversions", "-run '^TestConversion'"),
			// The suite upgrade runs the tests that need a release.
			mixed("mixed", "-skip '^TestStandby|^TestConversion|^TestDiagnosis|PreviousRelease'"),
		}},
		{"migration", compatibility, "snapshots and data directories go from etcd to Kvorum and back, and a standby replaces etcd and hands back, also under load", migration(s)},
		{"console", tools, "the console works in a browser, with a keyboard, on a phone and in dark mode, and changes keys only as the user who logged in", []step{
			{name: "console", run: "tools/console/run.sh", needs: built, requires: []requirement{browser, npm, ip}, cores: 1},
		}},
		{"differential", compatibility, "random requests get the same responses, events and hashes as from etcd", []step{
			differential(s, 1), differential(s, 3),
		}},
		{"startup", compatibility, "configuration files, certificates, data directories and probes mean the same as to etcd", []step{
			startup("startup", "-short -skip ^TestLong").coveredBy("startup-all"), startup("startup-all", `-results "$WORK.md"`, root),
		}},
		{"etcdctl", compatibility, "every etcdctl command works, and Kvorum's own commands print the same output", []step{
			{name: "etcdctl", run: `QUICK=` + pick(s, "1", "") + ` KVORUM="$SERVER" ./with-cluster.sh ENDPOINTS "$SERVER" 3 compatibility/clients/etcdctl.sh`, needs: builtWithEtcd,
				requires: []requirement{curl, python}, cores: 0.8, jvm: recorded},
			{name: "commands", run: `KVORUM="$SERVER" ./with-cluster.sh ENDPOINTS "$SERVER" 1 compatibility/clients/commands.sh`, needs: builtWithEtcd, cores: 1, jvm: recorded},
		}},
		{"earlier", compatibility, "the commands in the manual of the last release work, except for the steps of the upgrade checklist", []step{
			{name: "earlier-commands", run: goTest + `./compatibility/earlier -run ^TestCommands -server "$SERVER" -peers "$PEERS_BIN"`, needs: builtWithEtcd,
				requires: append([]requirement{history, ip}, clusterPrograms...), cores: 1, jvm: quick},
			{name: "earlier-differences", run: goTest + "./compatibility/earlier -skip ^TestCommands", requires: []requirement{history}, cores: 0.2},
		}},
		{"debian", packaging, "the manual's commands lead from Debian's etcd service to the package and back, under systemd", []step{
			{name: "debian-etcd", run: `release/debian-etcd.sh "$SERVER" "$PEERS_BIN"`, needs: builtWithEtcd, requires: []requirement{root, systemd}, cores: 1},
		}},
		{"docs", tools, "the commands in the manual work", []step{
			{name: "manual", run: `tools/docs/run.py --bin "${SERVER%/*}" --peers "$PEERS_BIN"`, needs: builtWithEtcd, requires: append([]requirement{ip}, clusterPrograms...), cores: 1},
		}},
		{"site", tools, "the manual builds as a site with every page in its sidebar, and its links, search and diagrams work in a browser, also on a phone", []step{
			{name: "site", run: "../site/build && tools/site/run.sh", requires: []requirement{browser, npm, venv}, cores: 1},
		}},
		{"common", compatibility, "etcd's own black-box suite passes", onlyLong(s, []step{
			// Its tests have ten seconds each, and start up to five servers in that time.
			{name: "etcd-tests", run: "harness/peers/conformance/suite.sh 3.7", needs: []string{"package", "etcd"}, requires: []requirement{ip}, cores: 2, jvm: quick, retry: timeoutsOfEtcdTests},
		}, step{name: "etcd-3.6-tests", run: "harness/peers/conformance/suite.sh 3.6", needs: []string{"package", "older-etcd"}, cores: 2, retry: timeoutsOfEtcdTests})},
		{"java-exhaustive", unit, "the simulator, model and crash-point tests pass at full length", []step{
			{name: "java-exhaustive", run: seededMaven + " -Pexhaustive", needs: built},
			// mvnw-test has the randomized tests with fewer seeds.
			{name: "java-simulations", run: seededMaven + " --fail-at-end -Pexhaustive -DexcludedGroups=randomized " + withoutLongestSweeps, needs: built, partOf: "java-exhaustive"},
		}},
		{"lint", unit, "new sources and the manual pass the formatters, linters and type checkers", []step{
			{name: "lint-java", run: "../checks/java.sh", needs: built},
			{name: "lint-scripts", run: "../checks/scripts.sh", requires: []requirement{history, shellcheck, venv}},
			{name: "lint-go", run: "../checks/go.sh", after: []string{"go-programs"}},
			{name: "lint-js", run: "../checks/js.sh", requires: []requirement{npm}},
			// Without micromamba Vale is compiled, and it has parts in C.
			{name: "lint-prose", run: "../checks/prose.sh && python3 -B ../checks/prose/lint_test.py", requires: []requirement{gcc, python}},
		}},
		{"model", unit, "the model of voting and repair keeps its guarantees, and breaks one without each rule", []step{
			{name: "model", run: "../store/raft/model/check.sh", requires: []requirement{gcc, program("spin", "spin")}, cores: 1},
		}},
		{"harness", unit, "the test tools and mvnw pass their own tests", []step{
			{name: "harness", run: goTest + "./harness/runner ./kubernetes/operator/... ./reliability/histories/... ./reliability/disasters/ledger ./bench/... ./harness/local ./harness/mvnw\n" +
				goTest + `./harness/local/command -server "$PEERS_BIN/etcd"` + "\n" +
				"python3 -B -m unittest discover -s tools/docs -p '*_test.py'",
				needs: []string{"go-programs", "etcd"}, requires: []requirement{python, ip, curl, program("wget", "wget")}, cores: 0.4, skips: skipsOnThisMachine()},
		}},
		{"apps", extended, "Patroni, CoreDNS and the npm client work unmodified, and Patroni survives each migration from etcd 3.5 and back; the long version adds the Rust client", onlyLong(s, []step{
			application("patroni"), patroniMigration(), application("coredns"), application("node"),
		}, application("rust"))},
		{"java-examples", packaging, "the Java library works on Java 17 with gRPC, Spring Cloud, Quarkus and JUnit; the classes of the custom resources keep every field", []step{
			{name: "java-examples", run: `compatibility/java/run.py --server "$SERVER"`, needs: builtWithGo, requires: []requirement{jdk17, mvn, openssl, python}, cores: 1.5, jvm: quick},
		}},
		{"java-api", packaging, "the documented Java libraries are compatible with those of the last release", []step{
			{name: "api-of-libraries", run: "../checks/api.sh", requires: []requirement{history}, cores: 1},
		}},
		{"flood", extended, "a quota stops one resource type that floods the store of kube-apiserver", []step{
			{name: "flood", run: `./with-cluster.sh ENDPOINTS "$SERVER" 3 kubernetes/k8s/control-plane.sh flood`, needs: builtWithPlane, requires: clusterPrograms, cores: 1, jvm: quick},
		}},
		{"faults", extended, "no acknowledged write is lost at any fail point", []step{
			{name: "faults", run: `go run ./reliability/faults -server "$SERVER" -seed "$SEED" ` + pick(s,
				"-rounds 8 -points mvcc.seal.after-rename,raft.node.after-checkpoint,raft.log.before-delete,raft.log.before-write",
				`-rounds 400 -points "$(grep -v '^#' reliability/faults/points | paste -sd,)"`), needs: builtWithGo, cores: 1, jvm: quick},
		}},
		{"release", packaging, "a release serves, installs and resolves outside the checkout", []step{
			release(s),
			{name: "image-archives", run: "python3 -B release/images_test.py", requires: []requirement{gcc, python}, cores: 1},
		}},
		{"docker", packaging, "the README's Docker command and the examples of the manual work with Docker and Podman, in namespaces of their own and without pulling an image", []step{
			{name: "docker", run: "tools/docker/run.py", needs: built, cores: 2,
				requires: []requirement{root, curl, debianKeys, debootstrap, dockerd, dockerPlugins, ip, podman, python, skopeo, slirp}},
		}},
		{"kubeadm", longRun, "a kubeadm control plane moves to Kvorum, survives faults, and moves back", []step{
			{name: "kubeadm", run: "go run ./kubernetes/kubeadm", needs: builtWithPlane, requires: nodePrograms, cores: 2, nodes: true},
		}},
		{"cert-manager", longRun, "a cluster follows cert-manager to a CA with a new key", []step{scenarios(s, "operator-cert-manager", "cert-manager")}},
		{"native-scenarios", withGraalVM, "the operator moves a cluster to the native image; it needs GraalVM", []step{scenarios(settings{long: true}, "operator-native", "native", graalvm)}},
	}}
	p.suites = append(p.suites, scenarioShards(s)...)
	p.wholes = map[string]string{"clientv3": "clients", "planted": "histories", "scenarios": "k8s", "pod-dns": "k8s", "k8s-undo": "k8s"}
	return p.withLimits(s)
}

// preparations build what the suites need. In CI all but the packaging run in the background, on the CPU time that the Java tests leave.
func preparations(s settings) []step {
	// Suites that start hundreds of servers miss their deadlines without the AOT cache.
	pack := maven + " -DskipTests -Dkvorum.aot.required=true package"
	if !s.ci {
		pack = `[ -x "$JVM_BUILD/bin/kvorum" ] && [ -e ../store/native/target/kvorum-native-recorder.jar ] || ` + pack
	}
	steps := []step{
		{name: "package", run: pack, after: []string{"mvnw-test"}, cores: 1},
		{name: "etcd", run: `[ -d "$PEERS_BIN/run/fixtures" ] || GOGC=400 harness/peers/build.sh "$PEERS_BIN" suites`},
		// This compiles without linking. It follows etcd, because two compilers at once would both compile the packages that they share.
		{name: "go-programs", run: "GOGC=400 go list -export ./... >/dev/null && ./cluster build", after: []string{"etcd"}},
		{name: "kubernetes-programs", run: `[ -z "${K8S_PACKAGED:-}" ] || kubernetes/k8s/packaged.sh || echo "The programs are compiled instead."; kubernetes/k8s/build.sh`,
			needs: []string{"etcd"}, requires: []requirement{gcc, jq, seccomp}},
		{name: "storage-emulators", run: "tools/backup/emulators.sh build", after: []string{"s3-server"}, requires: []requirement{curl, npm, openssl, python}},
		{name: "s3-server", run: "tools/backup/s3.sh build", after: []string{"go-programs"}},
		{name: "older-etcd", run: `[ -x "$PEERS_BIN/3.6/common.test" ] && [ -x "$PEERS_BIN/etcdctl34" ] || harness/peers/build.sh "$PEERS_BIN" older`},
		{name: "etcd-3.5", run: `[ -x "$PEERS_BIN/3.5/etcdutl" ] || harness/peers/build.sh "$PEERS_BIN" 3.5`},
		{name: "images-" + lastRelease, run: "kubernetes/k8s/release.sh " + lastRelease, after: built, requires: []requirement{history, gcc, jq}},
		{name: "flux", run: "kubernetes/k8s/build.sh flux", needs: []string{"kubernetes-programs"}},
		{name: "build-" + lastRelease, run: "reliability/roll/build.sh " + lastRelease, after: built, requires: []requirement{history}},
	}
	for i := range steps {
		if !s.ci {
			steps[i].cores = 1
		}
	}
	return steps
}

func pick(s settings, short, long string) string {
	if s.long {
		return long
	}
	return short
}

// onlyLong adds steps to a suite in the long run.
func onlyLong(s settings, always []step, more ...step) []step {
	if s.long {
		return append(always, more...)
	}
	return always
}

const rootOnlyTests = `\.(BackupByHandTest|FolderStoreTest|FullDestinationTest|FullDiskTest|SavedStateTest|UndoCommandTest)$`

func skipsOnThisMachine() string { return expectedSkips(os.Geteuid() == 0, runtime.GOARCH) }

// expectedSkips matches the tests that need root or amd64, unless they can run.
func expectedSkips(root bool, architecture string) string {
	var tests []string
	if !root {
		tests = append(tests, rootOnlyTests, "TestAProcessSeesTheImitatedHardware")
	}
	if architecture != "amd64" {
		tests = append(tests, `\.FastSignaturesTest$`)
	}
	return strings.Join(tests, "|")
}

func javaIntegration(name, options string) step {
	return step{name: name, run: seededMaven + " --fail-at-end -Pintegration " + options, needs: []string{"package", "etcd"},
		requires: []requirement{gcc, openssl}, cores: 1, skips: skipsOnThisMachine()}
}

func scenarios(s settings, name, group string, requires ...requirement) step {
	return step{name: name, run: "go run ./kubernetes/operator -group " + group + pick(s, " -short", ""), needs: builtWithPlane,
		requires: append(requires, nodePrograms...), cores: 1.2, nodes: true}
}

// scenarioShards divides the groups among the operator's lanes.
func scenarioShards(s settings) []suite {
	shards := make([]suite, len(operatorLanes))
	for i, lane := range operatorLanes {
		shards[i] = suite{name: fmt.Sprint("scenarios-", i+1), lane: lane, proves: "the operator passes further scenarios on one or three real nodes"}
	}
	for i, group := range scenarioGroups(s) {
		shard := &shards[i%len(shards)]
		shard.steps = append(shard.steps, group)
	}
	return shards
}

func scenarioGroups(s settings) []step {
	var steps []step
	for _, g := range groups.All() {
		// These three groups have suites of their own.
		if g.Name != "essentials" && g.Name != "native" && g.Name != "cert-manager" {
			group := scenarios(s, "operator-"+g.Name, g.Name)
			// Its network has no internet access, so it must need everything that it would download.
			group.run, group.nodes, group.cores = group.run+" -isolated", false, 1
			if g.Name == "backups" || g.Name == "undo" {
				group.needs = append([]string{"s3-server"}, group.needs...)
			}
			if g.Name == "rollouts-4" {
				group = group.coveredBy("operator-rollouts-20")
			}
			if g.Name == "rollback" {
				group.needs = append([]string{"images-" + lastRelease}, group.needs...)
			}
			if g.Name == "gitops" {
				group.needs = append([]string{"images-" + lastRelease, "flux"}, group.needs...)
			}
			if g.Name == "sidecar" {
				group.requires = append([]requirement{musl}, group.requires...)
			}
			if g.Name == "single-members" {
				group.needs = append([]string{"storage-emulators"}, group.needs...)
			}
			steps = append(steps, group)
		}
	}
	return steps
}

func release(s settings) step {
	requires := clusterPrograms
	if s.long {
		requires = append([]requirement{root, debianKeys, debootstrap}, requires...)
	}
	// The workflow package.yml checks the native archive, and the other architecture on a machine of its own.
	return step{name: "release", run: "release/run.sh " + pick(s, "", "all"), needs: builtWithPlane, requires: requires, cores: 1,
		skips: `^(native_archive|emulated): `}
}

func mixed(name, tests string) step {
	return step{name: name, needs: builtWithPlane, cores: 0.8, jvm: quick,
		run: goTest + "./compatibility/mixed " + tests + ` -server "$SERVER" -peers "$PEERS_BIN" -apiserver "${K8S_BIN:-$PWD/kubernetes/k8s/bin}/kube-apiserver"`}
}

func histories(s settings) []step {
	history := func(name, flags string) step {
		return step{name: name, run: `go run ./reliability/histories -server "$SERVER" ` + flags, needs: builtWithGo, requires: faultPrograms, cores: 1}
	}
	return onlyLong(s, []step{history("histories", `-members 3 -seed "$SEED" -faults `+pick(s, "26", "1000")),
		// Of two consecutive clusters, one has --wal-dir.
		history("histories-mistakes", `-mistakes -seed "$SEED" `+pick(s, "-faults 64 -window 32", "-faults 500 -window 125")),
		history("histories-snapshots", `-snapshots -seed "$SEED" `+pick(s, "-faults 2 -window 1", "-faults 20 -window 5"))},
		history("histories-mistakes-of-1", `-mistakes -members 1 -seed "$SEED" -faults 100`),
		history("histories-damage", `-damage -seed "$SEED" -faults 500 -window 250`),
		history("histories-degraded", `-degraded -seed "$SEED" -faults 40`),
		history("histories-of-1", `-members 1 -seed "$SEED" -faults 1000`),
		history("histories-of-5", `-members 5 -seed "$SEED" -faults 1000`))
}

// shortDisasters has each kind of step, which a few drawn lifecycles would not.
const shortDisasters = "kvorum/1/1/auth,upgrade,roll-back:source,restore:time,fail-back,reseed:source-lost " +
	"etcd/1/1/auth,change-users+kill-both,delete-prefix,fill-quota,back-up:standby+kill-command,wipe:source,fail-back " +
	"etcd/1/3/open,kill:source,partition:members,compact,replace-member:standby,reseed+kill-standby,promote:planned"

func disasters(s settings) step {
	return step{name: "disasters", needs: append([]string{"build-" + lastRelease}, builtWithEtcd...), cores: 1, jvm: quick,
		run: goTest + `./reliability/disasters -parallel 2 -server "$SERVER" -peers "$PEERS_BIN" -logs "$WORK" -seed "$SEED" ` +
			`-old "$(reliability/roll/build.sh ` + lastRelease + `)" ` + pick(s, "-steps '"+shortDisasters+"'", "-disasters 300")}
}

func client(name string, requires ...requirement) step {
	return step{name: name, run: "compatibility/clients/run.sh " + name, needs: builtWithEtcd, requires: append(requires, curl, python), cores: 0.8, jvm: recorded}
}

func clients(s settings) []step {
	suites := client("python-suites", venv)
	suites.needs = append([]string{"older-etcd"}, builtWithEtcd...)
	return onlyLong(s, []step{client("jetcd", openssl), client("python", venv), client("discovery"), client("observe"), client("permissions"),
		client("dashboard", prometheus)}, suites)
}

func migration(s settings) []step {
	from := func(name, peers, etcd string) step {
		return step{name: name, run: `go run ./compatibility/migration -server "$SERVER" -seed "$SEED" -peers ` + peers, needs: append([]string{etcd}, builtWithGo...),
			cores: 1, jvm: recorded, retry: timeoutsOfChecks}
	}
	// The suite mixed runs all tests of the conversion and the rehearsal, with the newest etcd.
	convert := func(name, peers, etcd string) step {
		return step{name: name, run: goTest + `./compatibility/mixed -run '^TestConversion(OfARestored|OfAKilled|Applies)|^TestRehearsal' -server "$SERVER" -peers ` + peers,
			needs: append([]string{etcd}, builtWithGo...), cores: 0.8, jvm: quick}
	}
	standby := func(name, peers, etcd string) step {
		return step{name: name, run: goTest + `./compatibility/mixed -run '^TestStandbyReplacesEtcd' -server "$SERVER" -peers ` + peers,
			needs: append([]string{etcd}, builtWithGo...), cores: 1, jvm: recorded}
	}
	steps := onlyLong(s,
		[]step{from("migration", `"$PEERS_BIN"`, "etcd"), convert("conversion", `"$PEERS_BIN"`, "etcd").coveredBy("mixed-conversions"), standby("standby", `"$PEERS_BIN"`, "etcd")},
		standby("standby-3.6", `"$PEERS_BIN/3.6"`, "older-etcd"), standby("standby-3.5", `"$PEERS_BIN/3.5"`, "etcd-3.5"),
		from("migration-3.6", `"$PEERS_BIN/3.6"`, "older-etcd"),
		convert("conversion-3.6", `"$PEERS_BIN/3.6"`, "older-etcd"), convert("conversion-3.5", `"$PEERS_BIN/3.5"`, "etcd-3.5"))
	if s.program != "" {
		steps = append(steps, step{name: "roll-from-jvm", run: `python3 reliability/roll/run.py "$JVM_BUILD/bin/kvorum" "$SERVER"`, needs: builtWithEtcd, requires: []requirement{python}, cores: 1})
	}
	return steps
}

func differential(s settings, members int) step {
	requests := pick(s, fmt.Sprint(10_000/members), "200000")
	return step{name: fmt.Sprint("differential-", members), needs: builtWithEtcd, cores: 1, jvm: quick,
		run: fmt.Sprintf(`go run ./compatibility/differential -server "$SERVER" -etcd "$PEERS_BIN/etcd" -seed "$SEED" -members %d -requests "${REQUESTS:-%s}"`, members, requests)}
}

func differentialThroughAgent(s settings) step {
	through := differential(s, 1)
	through.name = "differential-through-agent"
	through.run += " -agent"
	return through
}

func startup(name, flags string, more ...requirement) step {
	return step{name: name, run: goTest + `./compatibility/startup -parallel 2 -server "$SERVER" -peers "$PEERS_BIN" ` + flags, needs: builtWithEtcd,
		requires: append([]requirement{openssl}, more...), cores: 1.5, jvm: quick}
}

func application(name string) step {
	return step{name: name, run: "compatibility/apps/run.sh " + name + ` "$SERVER"`, needs: builtWithPlane, requires: []requirement{curl, ip, npm, venv}, cores: 0.6, jvm: quick}
}

func patroniMigration() step {
	st := application("patroni-migration")
	st.needs, st.cores = append([]string{"etcd-3.5"}, builtWithGo...), 1.5
	return st
}

// withLimits gives each step the time after which it counts as hung. The longest ones need less than half of it on two cores.
func (p plan) withLimits(s settings) plan {
	set := func(steps []step) {
		for i := range steps {
			// The full run leaves no CPU time for background steps.
			if s.journaled && steps[i].background() {
				steps[i].cores = 1
			}
			switch {
			case s.long:
				steps[i].limit = 12 * time.Hour
			case steps[i].background():
				steps[i].limit = 80 * time.Minute
			default:
				steps[i].limit = 45 * time.Minute
			}
		}
	}
	set(p.preparations)
	for _, su := range p.suites {
		set(su.steps)
	}
	return p
}
