package main

import (
	"strings"
	"time"

	"kvorum.io/e2e/kubernetes/operator/groups"
)

// fixedPart lists the steps that every run of CI has. Every other step of a lane is in the rotation, which a test checks.
func fixedPart() []string {
	return []string{"mvnw-test", "lint-java", "lint-scripts", "lint-prose", "harness", "chart", "real-node",
		"histories", "histories-mistakes", "differential-3", "startup", "clientv3", "etcdctl", "upgrade-from-" + lastRelease}
}

// Regular expressions for the files of the product's parts.
const (
	storageFiles  = `^store/(raft|mvcc)/src/main/`
	coreFiles     = `^store/(protocol|core|member)/src/main/`
	portFiles     = `^store/net/src/main/`
	backupFiles   = `^store/repository/|^store/.*/main/.*/backup/`
	standbyFiles  = `^store/.*/main/.*([sS]tandby|/mirror/)`
	convertFiles  = `^store/bbolt/|^store/.*/main/.*(/migrate/|Conversion)`
	libraryFiles  = `^(discovery|store/client)/`
	operatorFiles = `^operator/((api|crd|core|engine|kubernetes|plugin)/)?src/main/|^(crds|charts/kvorum|e2e/kubernetes/k8s)/`
	nativeFiles   = `^pom\.xml$|^store/[^/]+/pom\.xml$|^store/native/|^store/.*/main/resources/(META-INF/|application\.)|^\.mvn/`
)

// rotation lists the steps that take turns in the slot.
func rotation() []turn {
	of := func(step string, seconds time.Duration, paths ...string) turn {
		return turn{step: step, cost: seconds * time.Second, paths: strings.Join(paths, "|")}
	}
	turns := []turn{
		{step: "native-analysis", cost: 390 * time.Second, paths: nativeFiles, mandatory: true},
		of("java-integration", 240, `^(store|discovery)/`),
		of("soak", 230, `^e2e/reliability/soak/`, storageFiles, backupFiles),
		of("disasters", 120, `^e2e/reliability/disasters/`, standbyFiles, backupFiles),
		of("manual", 90, `^docs/[^/]+$|^e2e/tools/docs/|^kvorum$|^store/(tools|config)/src/main/`),
		of("backup-timer", 60, `^release/debian/|^e2e/release/timer|^docs/scheduled-backups\.md$`, backupFiles),
		of("etcd-tests", 340, `^e2e/harness/peers/`, coreFiles, `^store/config/src/main/`),
		of("java-store-processes", 200, `^store/`),
		of("hostile", 60, `^e2e/reliability/hostile/`, portFiles),
		of("tenants", 420, `^e2e/reliability/tenants/|^store/client/src/main/|/agent/dns/|^store/.*/main/.*/(audit|auth|kv|lease|load|propose|quota|share|watch)/`, portFiles),
		of("startup-all", 400, `^e2e/compatibility/startup/|^store/config/src/main/|^store/.*/main/.*/(runtime|tls|x509)/`, convertFiles),
		of("gateway", 15, `^e2e/compatibility/clients/`, portFiles),
		of("apiserver", 300, `^operator/(kubernetes|src)/`, operatorFiles),
		of("agent", 60, `^(e2e/tools|store)/agent/`),
		of("java-exhaustive", 420, `^store/(raft|mvcc|core|migration|repository)/|^operator/(core|engine)/`),
		of("space", 360, `^e2e/reliability/space/`, storageFiles, `/propose/|/server/lease/`),
		of("migration", 40, `^e2e/compatibility/migration/`, convertFiles),
		of("console", 125, `^(e2e/tools|operator)/console/`),
		of("java-operator-processes", 420, `^operator/(core|engine|local)/`, libraryFiles),
		of("differential-1", 25, `^e2e/compatibility/differential/`, coreFiles, storageFiles),
		of("commands", 25, `^e2e/compatibility/clients/|^store/tools/src/main/`),
		of("standby", 70, `^e2e/compatibility/mixed/`, standbyFiles),
		of("backups", 300, `^e2e/tools/backup/`, backupFiles),
		of("object-storage", 100, `^e2e/tools/backup/|^store/repository/`),
		of("conversion", 20, `^e2e/compatibility/mixed/`, convertFiles),
		of("mixed", 150, `^e2e/compatibility/mixed/|^store/.*/main/.*/(peer|cluster|runtime|mirror)/`),
		of("jetcd", 50, `^e2e/compatibility/clients/`),
		of("upgrade-from-"+fourthRelease, 150, `^e2e/reliability/roll/`, storageFiles, backupFiles),
		of("upgrade-from-"+thirdRelease, 150, `^e2e/reliability/roll/`, storageFiles, backupFiles),
		of("upgrade-from-"+secondRelease, 150, `^e2e/reliability/roll/`, storageFiles, backupFiles),
		of("python", 25, `^e2e/compatibility/clients/`),
		of("mixed-standbys", 300, `^e2e/compatibility/mixed/`, standbyFiles),
		of("discovery", 30, `^e2e/compatibility/clients/`, libraryFiles),
		of("planted-bugs", 90, `^e2e/reliability/histories/|^store/core/.*/main/.*/lease/`),
		of("observe", 15, `^e2e/compatibility/clients/|^store/.*/main/.*(Metrics|Health)`),
		of("mixed-conversions", 150, `^e2e/compatibility/mixed/`, convertFiles),
		of("permissions", 20, `^e2e/compatibility/clients/|^store/core/.*/auth/`),
		of("release", 240, `^(e2e/)?release/|^charts/|/src/main/dist/`),
		of("dashboard", 20, `^e2e/tools/monitoring/|/dashboards/|/prometheusrule\.yaml$|/golden/monitors\.yaml$`),
		of("image-archives", 45, `^images/|^release/oci\.py$|^e2e/release/images_test`),
		of("docker", 480, `^(e2e/tools/docker|images|\.mvn)/|^(Dockerfile|compose\.yaml|\.dockerignore|\.gitattributes|mvnw|docs/docker\.md|release/oci\.py)$`),
		of("java-examples", 300, `^(crds|e2e/compatibility/java|examples|integrations)/`, libraryFiles),
		of("patroni", 60, `^e2e/compatibility/apps/`),
		of("faults", 60, `^e2e/reliability/faults/`, storageFiles),
		of("coredns", 20, `^e2e/compatibility/apps/`),
		of("pod-dns", 60, `^e2e/compatibility/apps/|^store/agent/src/main/.*([dD]ns|/Agent(Command)?\.java)`),
		of("upgrade-from-"+firstRelease, 150, `^e2e/reliability/roll/`, storageFiles, backupFiles),
		of("node", 20, `^e2e/compatibility/apps/`),
		of("flood", 60, `^e2e/kubernetes/k8s/flood|^store/.*/main/.*(Quota|/usage/|/load/)`),
		of("native-planted", 45, `^store/native/(analyze|builder/|src/.*/(analysis/|ChronicleSubstitutions))`),
	}
	for _, g := range groups.All() {
		if takesTurns(g) {
			paths := operatorFiles + `|^(e2e/kubernetes/operator|images|charts/kvorum-store)/`
			if g.Name == "sidecar" || g.Name == "sidecar-repair" {
				paths += `|^store/agent/src/main/|^e2e/kubernetes/app/`
			}
			turns = append(turns, turn{step: "operator-" + g.Name, cost: g.Time, paths: paths})
		}
	}
	return turns
}

// takesTurns is false for the group of the fixed part, for the one that needs GraalVM, and for the one that compiles cert-manager.
func takesTurns(g groups.Group) bool {
	return g.Name != "essentials" && g.Name != "native" && g.Name != "cert-manager"
}
