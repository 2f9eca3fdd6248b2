package main

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// rule is one message of a validation rule, met by objects that it refuses and by objects that it lets pass.
type rule struct {
	message string
	refused []change
	passed  []change
}

// change is an object that is created, or, with before, an object as it was and as it is to become. Each is the inside of a specification, in YAML's flow style.
type change struct {
	kind   string
	before string
	after  string
	name   string // "o" when empty
	status string // of the object as it was
}

const (
	small  = "version: 0.9.0, storage: {size: 1Gi}"
	daily  = "clusterRef: c, schedule: '0 3 * * *'"
	reader = "clusterRef: c, permissions: [{prefix: a/, access: Read}]"
	writer = "clusterRef: c, permissions: [{prefix: a/, access: Write}]"
	source = "standby: {endpoints: ['https://etcd.example:2379']}"
	inS3   = "destination: {s3: {bucket: safe}}"
	member = "clusterName: c, memberName: c-0, ordinal: 0, clusterToken: t, joinMode: Seed, volumeClaimName: v, peerURL: 'https://c-0:2380'"
)

func cluster(after string) change { return change{kind: "KvorumCluster", after: after} }
func edit(before, after string) change {
	return change{kind: "KvorumCluster", before: before, after: after}
}
func operation(after string) change {
	return change{kind: "KvorumOperation", after: "clusterRef: c, " + after}
}
func backup(after string) change {
	return change{kind: "KvorumBackup", after: join("clusterRef: c", after)}
}
func schedule(after string) change {
	return change{kind: "KvorumBackupSchedule", after: join(daily, after)}
}
func user(after string) change { return change{kind: "KvorumUser", after: join(reader, after)} }
func userEdit(before, after string) change {
	return change{kind: "KvorumUser", before: join(reader, before), after: join(reader, after)}
}
func named(name string, c change) change   { c.name = name; return c }
func both(base string, a, b string) change { return edit(join(base, a), join(base, b)) }

func withStatus(status string, c change) change { c.status = status; return c }

func join(a, b string) string {
	if b == "" {
		return a
	}
	return a + ", " + b
}

// rules are all there are: a rule of a definition that is missing here fails the scenario.
var rules = append([]rule{
	{"replicas must be 1, 3, 5 or 7",
		[]change{cluster(small + ", replicas: 2"), cluster(small + ", replicas: 0"), cluster(small + ", replicas: 9"), both(small, "replicas: 3", "replicas: 4")},
		[]change{cluster(small), cluster(small + ", replicas: 1"), cluster(small + ", replicas: 7"), both(small, "replicas: 3", "replicas: 5")}},
	{"the name must have at most 40 characters",
		[]change{named(strings.Repeat("n", 41), cluster(small))},
		[]change{named(strings.Repeat("n", 40), cluster(small))}},
	{"the name must start with a letter and have only lowercase letters",
		[]change{named("shop.v2", cluster(small)), named("2024-orders", cluster(small))},
		[]change{named("orders-2024", cluster(small))}},
	{"bootstrap cannot be changed until the cluster has started",
		[]change{both(small, "", "bootstrap: {recovery: {backupRef: b}}"), both(small, "bootstrap: {recovery: {backupRef: b}}", ""),
			both(small, "bootstrap: {recovery: {backupRef: b}}", "bootstrap: {recovery: {backupRef: other}}")},
		[]change{both(small, "bootstrap: {recovery: {backupRef: b}}", "bootstrap: {recovery: {backupRef: b}}, replicas: 5"), cluster(small + ", bootstrap: {recovery: {location: 's3://b/p'}}")}},
	{"a recovery must have exactly one of backupRef and location",
		[]change{cluster(small + ", bootstrap: {recovery: {backupRef: b, location: 's3://b'}}"), cluster(small + ", bootstrap: {recovery: {}}")},
		[]change{cluster(small + ", bootstrap: {recovery: {backupRef: b}}")}},
	{"set either recovery or volumeClaim",
		[]change{cluster(small + ", bootstrap: {recovery: {backupRef: b}, volumeClaim: data-o-0-12345678}")},
		[]change{cluster(small + ", bootstrap: {volumeClaim: data-o-0-12345678}")}},
	{"empty cannot be combined with recovery",
		[]change{cluster(small + ", bootstrap: {empty: true, recovery: {backupRef: b}}"), cluster(small + ", bootstrap: {empty: true, volumeClaim: data-o-0-12345678}")},
		[]change{cluster(small + ", bootstrap: {empty: true}"), cluster(small + ", bootstrap: {empty: false, recovery: {backupRef: b}}")}},
	{"etcdSnapshot cannot be combined",
		[]change{cluster(small + ", bootstrap: {etcdSnapshot: {location: 's3://b/etcd.db'}, recovery: {backupRef: b}}"),
			cluster(small + ", bootstrap: {etcdSnapshot: {location: 's3://b/etcd.db'}, empty: true}")},
		[]change{cluster(small + ", bootstrap: {etcdSnapshot: {location: 'pvc://c/p/etcd.db'}}")}},
	{"each endpoint must be",
		[]change{cluster(small + ", standby: {endpoints: ['etcd:2379']}"), cluster(small + ", standby: {endpoints: ['https://u:p@etcd:2379']}")},
		[]change{cluster(small + ", standby: {endpoints: ['http://etcd:2379', 'https://[2001:db8::1]:2379']}")}},
	{"removing spec.standby does not promote",
		[]change{withStatus("standby: {state: Following}", both(small, source, ""))},
		[]change{withStatus("standby: {state: Promoted}", both(small, source, "")), both(small, source, ""), both(small, "", source),
			withStatus("standby: {state: Following}", both(small, source, source+", replicas: 5"))}},
	{"a quota must have maxBytes",
		[]change{cluster(small + ", quotas: [{prefix: a/}]")},
		[]change{cluster(small + ", quotas: [{prefix: a/, maxBytes: 1Mi}, {prefix: '', maxKeys: 1}, {prefix: b/, maxBytes: 1000}]")}},
	{"each prefix may have only one quota",
		[]change{cluster(small + ", quotas: [{prefix: a/, maxKeys: 1}, {prefix: a/, maxKeys: 2}]"),
			{kind: "KvorumUser", after: writer + ", quotas: [{prefix: a/, maxKeys: 1}, {prefix: a/, maxKeys: 2}]"}},
		[]change{cluster(small + ", quotas: [{prefix: a/, maxKeys: 1}, {prefix: a/b/, maxKeys: 2}]")}},
	{"a quota must be within a prefix",
		[]change{user("quotas: [{prefix: a/, maxKeys: 1}]"), {kind: "KvorumUser", after: writer + ", quotas: [{prefix: a, maxKeys: 1}]"}},
		[]change{{kind: "KvorumUser", after: writer + ", quotas: [{prefix: a/b/, maxKeys: 1}]"}}},
	{"set either revision or time",
		[]change{cluster(small + ", bootstrap: {recovery: {backupRef: b, target: {revision: 5, time: '2026-01-02T03:04:05Z'}}}")},
		[]change{cluster(small + ", bootstrap: {recovery: {backupRef: b, target: {revision: 5}}}"), cluster(small + ", bootstrap: {recovery: {backupRef: b, target: {time: '2026-01-02T03:04:05.5+01:00'}}}")}},
	{"auth requires TLS for clients",
		[]change{cluster(small + ", auth: {enabled: true}, tls: {client: {mode: Disabled}, peer: {mode: Managed}}")},
		[]change{cluster(small + ", auth: {enabled: true}"), cluster(small + ", auth: {enabled: false}, tls: {client: {mode: Disabled}, peer: {mode: Managed}}")}},
	{"TLS between peers cannot be enabled or disabled",
		[]change{both(small, "tls: {peer: {mode: Disabled}}", ""), both(small, "", "tls: {peer: {mode: Disabled}}")},
		[]change{both(small, "", "tls: {peer: {mode: Secret, secretRef: s}}"), cluster(small + ", tls: {peer: {mode: Disabled}}")}},
	{"TLS for clients cannot be enabled or disabled after the cluster is created, because every client would be locked out; move the data to a standby instead",
		[]change{both(small, "tls: {client: {mode: Disabled}}", ""), both(small, "", "tls: {client: {mode: Disabled}}")},
		[]change{both(small, "", "tls: {client: {mode: Secret, secretRef: s}}"), cluster(small + ", tls: {client: {mode: Disabled}}")}},
	{"delta backups and a final backup require",
		[]change{cluster(small + ", deletion: {finalBackup: true}"), cluster(small + ", backup: {delta: {enabled: true}}")},
		[]change{cluster(small + ", deletion: {finalBackup: true}, backup: {" + inS3 + "}"), cluster(small + ", backup: {delta: {enabled: true}, " + inS3 + "}"),
			cluster(small + ", deletion: {finalBackup: false}")}},
	{"each namespace may be listed only once",
		[]change{cluster(small + ", injection: {namespaces: [{name: a}, {name: a, prefixes: [b]}]}")},
		[]change{cluster(small + ", injection: {namespaces: [{name: a, prefixes: ['a/', /]}, {name: b}]}"), cluster(small + ", injection: {enabled: false}")}},
	{"a destination must have exactly one",
		[]change{cluster(small + ", backup: {destination: {}}"), cluster(small + ", backup: {destination: {s3: {bucket: safe}, gcs: {bucket: safe}}}")},
		[]change{cluster(small + ", backup: {destination: {pvc: {claimName: c}}}"), cluster(small + ", backup: {destination: {gcs: {bucket: safe}}}")}},
	{"serverSideEncryption AES256 uses no kmsKeyID",
		[]change{cluster(small + ", backup: {destination: {s3: {bucket: safe, serverSideEncryption: AES256, kmsKeyID: k}}}")},
		[]change{cluster(small + ", backup: {destination: {s3: {bucket: safe, kmsKeyID: k}}}"), cluster(small + ", backup: {destination: {s3: {bucket: safe, serverSideEncryption: AES256}}}")}},
	{"quotaBytes must be at least 64Mi", additions("quotaBytes: 63Mi"), additions("quotaBytes: 64Mi")},
	{"storage.size must be at least 64Mi",
		[]change{cluster("version: 0.9.0, storage: {size: 63Mi}")},
		[]change{cluster("version: 0.9.0, storage: {size: 64Mi}"),
			edit("version: 0.9.0, storage: {size: 1Gi}", "version: 0.9.0, storage: {size: 2Gi}"), edit("version: 0.9.0, storage: {size: 2Gi}", "version: 0.9.0, storage: {size: 1Gi}"),
			edit("version: 0.9.0, storage: {size: 1Gi, storageClassName: a}", "version: 0.9.0, storage: {size: 1Gi, storageClassName: b}")}},
	{"secretRef is required with mode Secret",
		[]change{cluster(small + ", tls: {client: {mode: Secret}}"), cluster(small + ", tls: {client: {mode: Managed, secretRef: s}}"), cluster(small + ", tls: {peer: {mode: Secret}}")},
		[]change{cluster(small + ", tls: {client: {mode: Secret, secretRef: s}, peer: {mode: Secret, secretRef: s}}")}},
	{"issuerRef is required with mode CertManager",
		[]change{cluster(small + ", tls: {client: {mode: CertManager}}"), cluster(small + ", tls: {peer: {mode: Managed, issuerRef: {name: i}}}")},
		[]change{cluster(small + ", tls: {client: {mode: CertManager, issuerRef: {name: i}}}")}},
	{"extraNames requires mode Managed or CertManager",
		[]change{cluster(small + ", tls: {client: {mode: Secret, secretRef: s, extraNames: [kv.example.com]}}")},
		[]change{cluster(small + ", tls: {client: {mode: Managed, extraNames: [kv.example.com, 192.0.2.1]}}")}},
	{"extraNames is for tls.client only",
		[]change{cluster(small + ", tls: {peer: {mode: Managed, extraNames: [kv.example.com]}}")},
		[]change{cluster(small + ", tls: {client: {mode: CertManager, issuerRef: {name: i}, extraNames: [kv.example.com]}}")}},
	{"source requires location",
		[]change{cluster(small + ", bootstrap: {recovery: {backupRef: b, source: {pvc: {claimName: c}}}}")},
		[]change{cluster(small + ", bootstrap: {recovery: {location: 's3://b/p', source: {s3: {bucket: safe}}}}"), cluster(small + ", bootstrap: {recovery: {location: 'pvc://c/p'}}")}},
	{"the name must have at most 63 characters",
		[]change{named(strings.Repeat("n", 64), backup(""))},
		[]change{named(strings.Repeat("n", 63), backup(""))}},
	{"a backup cannot be changed",
		[]change{{kind: "KvorumBackup", before: "clusterRef: c", after: "clusterRef: d"}, {kind: "KvorumBackup", before: "clusterRef: c", after: "clusterRef: c, verify: true"}},
		[]change{{kind: "KvorumBackup", before: "clusterRef: c, type: Delta", after: "clusterRef: c, type: Delta"}}},
	{"encryptionKeySecretRef requires a destination",
		[]change{backup("encryptionKeySecretRef: k"), schedule("retention: {keepLast: 1}, template: {encryptionKeySecretRef: k}")},
		[]change{backup("encryptionKeySecretRef: k, " + inS3), schedule("retention: {keepLast: 1}, template: {encryptionKeySecretRef: k, " + inS3 + "}")}},
	{"the name must have at most 52 characters",
		[]change{named(strings.Repeat("n", 53), schedule("retention: {keepLast: 1}"))},
		[]change{named(strings.Repeat("n", 52), schedule("retention: {keepLast: 1}"))}},
	{"clusterRef cannot be changed",
		[]change{{kind: "KvorumBackupSchedule", before: daily + ", retention: {keepLast: 1}", after: strings.Replace(daily, "clusterRef: c", "clusterRef: d", 1) + ", retention: {keepLast: 1}"}},
		[]change{{kind: "KvorumBackupSchedule", before: daily + ", retention: {keepLast: 1}", after: daily + ", retention: {keepLast: 2}, suspend: true"}}},
	{"retention requires keepLast or keepFor",
		[]change{schedule("retention: {}")},
		[]change{schedule("retention: {keepLast: 1}"), schedule("retention: {keepFor: 720h}"), schedule("retention: {keepLast: 1, keepFor: 24h}")}},
	{"the name must have at most 50 characters",
		[]change{named(strings.Repeat("n", 51), user(""))},
		[]change{named(strings.Repeat("n", 50), user(""))}},
	{"a user cannot move to another cluster",
		[]change{userEdit("", "clusterNamespace: other"), {kind: "KvorumUser", before: reader, after: strings.Replace(reader, "clusterRef: c", "clusterRef: d", 1)}},
		[]change{{kind: "KvorumUser", before: reader, after: strings.Replace(reader, "Read", "ReadWrite", 1)}}},
	{"authentication, username and secretName cannot be changed",
		[]change{userEdit("", "authentication: Certificate"), userEdit("", "username: u"), userEdit("secretName: a", "secretName: b")},
		[]change{userEdit("username: u", "username: u, secretTemplate: {labels: {a: b}}")}},
	{"root cannot be a KvorumUser", []change{user("username: root")}, []change{user("username: rooted")}},
	{"username requires authentication Password",
		[]change{user("username: u, authentication: Certificate")},
		[]change{user("authentication: Certificate")}},
	{"a fixed username has one password",
		[]change{user("username: u, rotation: {schedule: '0 3 1 * *'}")},
		[]change{user("rotation: {schedule: '0 3 1 * *'}")}},
	{"each prefix may be listed only once",
		[]change{{kind: "KvorumUser", after: "clusterRef: c, permissions: [{prefix: a, access: Read}, {prefix: a, access: Write}]"}},
		[]change{{kind: "KvorumUser", after: "clusterRef: c, permissions: [{prefix: '', access: Read}, {prefix: a, access: Write}]"}}},
	{"a member's identity cannot be changed",
		[]change{{kind: "KvorumMember", before: member, after: strings.Replace(member, "ordinal: 0", "ordinal: 1", 1)},
			{kind: "KvorumMember", before: member + ", initialPeers: [a]", after: member + ", initialPeers: [b]"}},
		[]change{{kind: "KvorumMember", before: member, after: member + ", initialPeers: [a]"}}},
	{"set acknowledgeDataLoss: writes that the survivor",
		[]change{operation("recoverQuorum: {acknowledgeDataLoss: false}")},
		[]change{operation("recoverQuorum: {acknowledgeDataLoss: true}")}},
	{"set acknowledgeDataLoss: writes after the backup",
		[]change{operation("restoreInPlace: {backupRef: b, acknowledgeDataLoss: false}")},
		[]change{operation("restoreInPlace: {backupRef: b, acknowledgeDataLoss: true}")}},
	{"an operation cannot be changed",
		[]change{{kind: "KvorumOperation", before: "clusterRef: c, transferLeader: {}", after: "clusterRef: c, transferLeader: {to: m}"}},
		[]change{{kind: "KvorumOperation", before: "clusterRef: c, transferLeader: {}", after: "clusterRef: c, transferLeader: {}"}}},
	{"an operation must have exactly one task",
		[]change{operation("deadlineSeconds: 60"), operation("transferLeader: {}, compact: {}")},
		[]change{operation("transferLeader: {}"), operation("restart: {}"), operation("replaceMember: {member: m}"), operation("defragment: {}"), operation("compact: {}"),
			operation("rotateCertificates: {kind: Leaf}"), operation("verifyBackup: {backupRef: b}"), operation("promote: {}"), operation("follow: {}")}},
}, changeRules...)

// definitions installs the kinds and tries every rule of theirs both ways on the API server.
func definitions(w *world) error {
	folder := filepath.Join(w.root, "crds")
	if _, err := w.ctl("apply", "--server-side", "--force-conflicts", "-f", folder); err != nil {
		return err
	}
	if _, err := w.ctl("wait", "--for=condition=Established", "crd", "--all", "--timeout=30s"); err != nil {
		return err
	}
	if err := w.apply("{apiVersion: v1, kind: Namespace, metadata: {name: rules}}"); err != nil {
		return err
	}
	defer w.ctl("delete", "namespace", "rules", "--wait=false")
	if err := await("the kinds are served", 20*time.Second, func() error { _, err := w.list("kvorum", "-n", "rules"); return err }); err != nil {
		return err
	}
	if err := w.covered(); err != nil {
		return err
	}
	tried := 0
	for _, r := range rules {
		for _, c := range r.refused {
			if err := w.try(c); err == nil || !strings.Contains(err.Error(), r.message) {
				return fmt.Errorf("rule %q did not refuse %+v: %v", r.message, c, err)
			}
		}
		for _, c := range r.passed {
			if err := w.try(c); err != nil {
				return fmt.Errorf("rule %q: %+v: %w", r.message, c, err)
			}
		}
		tried += len(r.refused) + len(r.passed)
	}
	note("%d rules, %d objects", len(rules), tried)
	// The chart brings them itself, and would find fields that are not its own.
	if clusters, err := w.list("kvc", "-A"); err != nil || len(clusters) > 0 {
		return err
	}
	return w.tool("kubectl", "delete", "-f", folder, "--timeout=1m")
}

// covered fails when a definition has a rule that the table has not, or the other way round.
func (w *world) covered() error {
	crds, err := w.list("crds")
	if err != nil {
		return err
	}
	var messages []string
	for _, c := range crds {
		if c.text("spec", "group") == "kvorum.io" {
			messages = collect(c.at("spec"), messages)
		}
	}
	return rulesMatch(messages)
}

// rulesMatch compares the table with the messages of all validation rules.
func rulesMatch(messages []string) error {
	for _, m := range messages {
		if !slices.ContainsFunc(rules, func(r rule) bool { return strings.Contains(m, r.message) }) {
			return fmt.Errorf("the rule %q is not tried", m)
		}
	}
	for _, r := range rules {
		if !slices.ContainsFunc(messages, func(m string) bool { return strings.Contains(m, r.message) }) {
			return fmt.Errorf("no definition has the rule %q", r.message)
		}
	}
	return nil
}

func collect(v any, messages []string) []string {
	switch v := v.(type) {
	case map[string]any:
		for name, inner := range v {
			if name == "x-kubernetes-validations" {
				for _, r := range inner.([]any) {
					messages = append(messages, object(r.(map[string]any)).text("message"))
				}
			}
			messages = collect(inner, messages)
		}
	case []any:
		for _, inner := range v {
			messages = collect(inner, messages)
		}
	}
	return messages
}

// try asks the API server without storing what is asked; an object that must be there before is stored and removed again.
func (w *world) try(c change) error {
	name := c.name
	if name == "" {
		name = "o"
	}
	document := func(spec, version string) string {
		if spec != noSpec {
			spec = "{" + spec + "}"
		}
		return fmt.Sprintf("{apiVersion: kvorum.io/v1alpha1, kind: %s, metadata: {name: %s, namespace: rules, resourceVersion: '%s'}, spec: %s}", c.kind, name, version, spec)
	}
	const strict, dryRun = "?fieldValidation=Strict", "&dryRun=All"
	path := kvorumGroup + "/namespaces/rules/" + strings.ToLower(c.kind) + "s"
	if c.before == "" {
		_, err := w.api.call(http.MethodPost, path+strict+dryRun, document(c.after, ""))
		return err
	}
	created, err := w.api.call(http.MethodPost, path+strict, document(c.before, ""))
	if err != nil {
		return fmt.Errorf("before: %w", err)
	}
	if c.status != "" {
		with := strings.TrimSuffix(document(c.before, created.text("metadata", "resourceVersion")), "}") + ", status: {" + c.status + "}}"
		if created, err = w.api.call(http.MethodPut, path+"/"+name+"/status"+strict, with); err != nil {
			return fmt.Errorf("status: %w", err)
		}
	}
	_, err = w.api.call(http.MethodPut, path+"/"+name+strict+dryRun, document(c.after, created.text("metadata", "resourceVersion")))
	if _, e := w.api.call(http.MethodDelete, path+"/"+name, ""); e != nil {
		return e
	}
	return err
}
