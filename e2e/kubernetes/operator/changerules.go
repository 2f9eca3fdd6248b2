package main

// noSpec stands for an object without a spec.
const noSpec = "null"

// additions returns the edits that add each of the fields to a small cluster.
func additions(fields ...string) []change {
	var changes []change
	for _, field := range fields {
		changes = append(changes, both(small, "", field))
	}
	return changes
}

func externalService(fields string) string { return "services: {external: {" + fields + "}}" }

func serviceEdit(before, after string) change {
	return both(small, externalService(before), externalService(after))
}

func withThreeGigabytes(before, after string) change {
	return withStatus("members: [{name: o-0, databaseBytes: 3000000000}]", both(small, before, after))
}

// changeRules are the rules that keep a running cluster and its Services available.
var changeRules = []rule{
	{"spec cannot be removed",
		[]change{edit(small, noSpec), {kind: "KvorumBackup", before: "clusterRef: c", after: noSpec}, {kind: "KvorumMember", before: member, after: noSpec}},
		[]change{edit(small, small)}},
	{"quotaBytes must stay a tenth above",
		[]change{withThreeGigabytes("quotaBytes: 8000000000", "quotaBytes: 3100000000"), withThreeGigabytes("quotaBytes: 8000000000", "")},
		[]change{withThreeGigabytes("quotaBytes: 8000000000", "quotaBytes: 4000000000"), withThreeGigabytes("", "quotaBytes: 2500000000"), withThreeGigabytes("", "replicas: 5")}},
	{"must be between five times heartbeatInterval",
		additions("heartbeatInterval: 201ms", "heartbeatInterval: 0s", "electionTimeout: 499ms", "electionTimeout: 1m"),
		append(additions("heartbeatInterval: 200ms", "electionTimeout: 50s"), both(small, "heartbeatInterval: 9s", ""))},
	{"would miss each other's heartbeats",
		append(additions("heartbeatInterval: 1s, electionTimeout: 10s"), both(small, "heartbeatInterval: 1s, electionTimeout: 10s", "")),
		append(additions("heartbeatInterval: 500ms, electionTimeout: 5s"), both(small, "electionTimeout: 10s", "heartbeatInterval: 1s, electionTimeout: 10s"))},
	{"config has an option that the operator sets itself",
		additions("config: {force-new-cluster: 'true'}", "config: {wal-dir: /tmp}", "config: {peer-cert-allowed-cn: a}"),
		additions("config: {standby-compare-interval: 1h, initial-election-tick-advance: 'false'}")},
	{"config.log-level must be", additions("config: {log-level: verbose}"), additions("config: {log-level: WARN}", "config: {log-level: ''}")},
	{"must be positive numbers", additions("config: {max-txn-ops: '0'}", "config: {max-learners: two}"), additions("config: {max-txn-ops: '1024'}")},
	{"config.max-lease-keys must be",
		additions("config: {max-lease-keys: '0'}", "config: {max-lease-keys: '2147483648'}"),
		additions("config: {max-lease-keys: '1'}", "config: {max-lease-keys: '2147483647'}")},
	{"config.fair-share-percent must be",
		additions("config: {fair-share-percent: '0'}", "config: {fair-share-percent: '101'}"),
		additions("config: {fair-share-percent: '1'}", "config: {fair-share-percent: '100'}")},
	{"config.user-rate-limits must be",
		additions("config: {user-rate-limits: alice}", "config: {user-rate-limits: 'alice=1000001'}"),
		additions("config: {user-rate-limits: 'alice=100,*=1000000'}")},
	{"config.slow-leader-handover must be true or false",
		additions("config: {fair-shares: 'no'}", "config: {slow-leader-handover: 'off'}"),
		additions("config: {fair-shares: 'false', slow-leader-handover: 'True'}")},
	{"config.standby-compare-interval must be durations",
		additions("config: {warning-apply-duration: 1d}", "config: {warning-unary-request-duration: slow}", "config: {standby-compare-interval: -1h}"),
		additions("config: {warning-apply-duration: 100ms, warning-unary-request-duration: 1.5s}")},
	{"config.auth-legacy-access must be", additions("config: {auth-legacy-access: 'yes'}"), additions("config: {auth-legacy-access: 'true'}")},
	{"config.corrupt-check-time must be", additions("config: {corrupt-check-time: 1d}"), additions("config: {corrupt-check-time: 0s}")},
	{"config.compact-hash-check-time must be", additions("config: {compact-hash-check-time: 0s}"), additions("config: {compact-hash-check-time: 1.5h}")},
	{"autoCompaction.retention must be",
		additions("autoCompaction: {retention: 1w}", "autoCompaction: {mode: Revision}"),
		additions("autoCompaction: {}", "autoCompaction: {retention: 7d}", "autoCompaction: {mode: Revision, retention: '10000000'}")},
	{"has an invalid key",
		append(additions("podTemplate: {labels: {'a b': c}}", "jobTemplate: {annotations: {a/b/c: d}}"), edit(small, "version: 0.9.0, storage: {size: 1Gi, labels: {a-: b}}")),
		additions("podTemplate: {labels: {example.com/Team_1: c}, annotations: {Example.com/a: b}}")},
	{"must be a quantity",
		additions("backup: {bytesPerSecond: 20MB}", "backup: {delta: {maxBytes: much}}", "maintenance: {defragmentation: {schedule: '0 4 * * *', minReclaim: 1GB}}"),
		additions("backup: {bytesPerSecond: 1000, delta: {maxBytes: 1.5Gi}}")},
	{"the internalTrafficPolicy Local would cut off",
		additions("services: {client: {internalTrafficPolicy: Local}}"),
		[]change{cluster(small + ", services: {client: {internalTrafficPolicy: Local}}"), serviceEdit("", "internalTrafficPolicy: Local")}},
	{"require the type LoadBalancer",
		[]change{serviceEdit("", "loadBalancerClass: a"), serviceEdit("", "type: NodePort, loadBalancerSourceRanges: [192.0.2.0/24]")},
		[]change{serviceEdit("", "type: LoadBalancer, loadBalancerClass: a")}},
	{"externalTrafficPolicy requires",
		[]change{serviceEdit("", "externalTrafficPolicy: Local")},
		[]change{serviceEdit("", "type: NodePort, externalTrafficPolicy: Local")}},
	{"each source range must be in CIDR notation",
		[]change{serviceEdit("", "type: LoadBalancer, loadBalancerSourceRanges: [192.0.2.1]")},
		[]change{serviceEdit("", "type: LoadBalancer, loadBalancerSourceRanges: [192.0.2.1/32, '::/0']")}},
	{"two ipFamilies must differ",
		[]change{serviceEdit("", "ipFamilies: [IPv4, IPv6]"), serviceEdit("", "ipFamilyPolicy: PreferDualStack, ipFamilies: [IPv4, IPv4]")},
		[]change{serviceEdit("", "ipFamilyPolicy: PreferDualStack, ipFamilies: [IPv4, IPv6]")}},
	{"cannot change the class of a load balancer",
		[]change{serviceEdit("type: LoadBalancer", "type: LoadBalancer, loadBalancerClass: a")},
		[]change{serviceEdit("type: LoadBalancer, loadBalancerClass: a", "")}},
	{"cannot change the first IP family",
		[]change{serviceEdit("ipFamilies: [IPv4]", "ipFamilies: [IPv6]")},
		[]change{serviceEdit("ipFamilies: [IPv4]", "ipFamilyPolicy: RequireDualStack, ipFamilies: [IPv4, IPv6]")}},
}
