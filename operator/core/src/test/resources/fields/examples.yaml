# Two values for every field of every CRD. FieldChanges derives the edits from them.
# An example is a pair of specs. The first is merged into the kind's base and must be valid. The second is merged into the first.
# An example with the word DESTINATION is repeated for each pair of destinations.
destinations:
  s3:
  - s3: {bucket: one, prefix: a, endpoint: "https://a.example", region: a, pathStyle: true, serverSideEncryption: "aws:kms", kmsKeyID: a, caSecretRef: a, credentialsSecretRef: a}
  - s3: {bucket: two, prefix: b, endpoint: "https://b.example:9000", region: b, pathStyle: false, serverSideEncryption: "aws:kms:dsse", kmsKeyID: b, caSecretRef: b, credentialsSecretRef: b}
  gcs:
  - gcs: {bucket: one, prefix: a, endpoint: "https://a.example", credentialsSecretRef: a}
  - gcs: {bucket: two, prefix: b, endpoint: "https://b.example", credentialsSecretRef: b}
  azure:
  - azure: {account: one, container: one, prefix: a, endpoint: "https://a.example", caSecretRef: a, credentialsSecretRef: a}
  - azure: {account: two, container: two, prefix: b, endpoint: "https://b.example", caSecretRef: b, credentialsSecretRef: b}
  pvc:
  - pvc: {claimName: a, path: a}
  - pvc: {claimName: b, path: b}

KvorumCluster:
  base: {version: 0.9.0, storage: {size: 1Gi}}
  size: [{replicas: 5}, {replicas: 1}]
  version: [{version: 0.9.0}, {version: 0.9.1}]
  paused: [{paused: false}, {paused: true}]
  hibernated: [{hibernated: false}, {hibernated: true}]
  image:
  - image: {repository: a.example/kvorum, pullPolicy: Always, pullSecrets: [a], digests: {0.9.0: "sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"}}
  - image: {repository: b.example/kvorum, pullPolicy: Never, pullSecrets: [b], digests: {0.9.0: "sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"}}
  volume: [{storage: {size: 1Gi}}, {storage: {size: 2Gi}}]
  storage:
  - storage: {storageClassName: a, volumeAttributesClassName: a, retention: {whenDeleted: Delete, whenRemoved: Retain}, labels: {a: a}, annotations: {a: a}}
  - storage: {storageClassName: b, volumeAttributesClassName: b, retention: {whenDeleted: Retain, whenRemoved: Delete}, labels: {a: b}, annotations: {a: b}}
  reload:
  - {config: {log-level: debug}, quotaBytes: 536870912, autoCompaction: {mode: Revision, retention: "1000"}}
  - {config: {log-level: warn}, quotaBytes: 268435456, autoCompaction: {mode: Periodic, retention: "24"}}
  restart:
  - {config: {snapshot-count: "5000"}, heartbeatInterval: 200ms, electionTimeout: 2s, jvmOptions: [-Xss512k], resources: {limits: {memory: 1Gi}}}
  - {config: {snapshot-count: "9000"}, heartbeatInterval: 300ms, electionTimeout: 3s, jvmOptions: [-Xss1m], resources: {limits: {memory: 2Gi}}}
  quotas:
  - quotas: [{prefix: a/, maxBytes: 1Mi, maxKeys: 10}]
  - quotas: [{prefix: b/, maxBytes: 2Mi, maxKeys: 20}]
  pods:
  - podTemplate:
      labels: {team: a}
      annotations: {example.com/note: a}
      affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: a}]}}
      nodeSelector: {disk: a}
      tolerations: [{key: a, operator: Exists}]
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: a, whenUnsatisfiable: ScheduleAnyway}]
      priorityClassName: a
      schedulerName: a
      runtimeClassName: a
      securityContext: {fsGroup: 2000}
      terminationGracePeriodSeconds: 20
      extraEnv: [{name: NOTE, value: a}]
  - podTemplate:
      labels: {team: b}
      annotations: {example.com/note: b}
      affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: b}]}}
      nodeSelector: {disk: b}
      tolerations: [{key: b, operator: Exists}]
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: b, whenUnsatisfiable: ScheduleAnyway}]
      priorityClassName: b
      schedulerName: b
      runtimeClassName: b
      securityContext: {fsGroup: 3000}
      terminationGracePeriodSeconds: 30
      extraEnv: [{name: NOTE, value: b}]
  spread: [{spread: {require: Node, rebalanceAfter: 1h}}, {spread: {require: Zone, rebalanceAfter: never}}]
  status: [{extendedStatus: true}, {extendedStatus: false}]
  jobs:
  - jobTemplate: {labels: {a: a}, annotations: {a: a}}
  - jobTemplate: {labels: {a: b}, annotations: {a: b}}
  services:
  - services: {client: &nodePort {type: NodePort, labels: {a: a}, annotations: {a: a}}, external: *nodePort}
  - services: {client: &balancer {type: LoadBalancer, labels: {a: b}, annotations: {a: b}}, external: *balancer}
  load-balancers:
  - services:
      client: &first {type: LoadBalancer, loadBalancerClass: example.com/a, loadBalancerSourceRanges: [192.0.2.0/24], externalTrafficPolicy: Local}
      external: *first
  - services:
      client: &second {loadBalancerClass: example.com/b, loadBalancerSourceRanges: ["2001:db8::/32"], externalTrafficPolicy: Cluster}
      external: *second
  routing:
  - services: {client: &dual {internalTrafficPolicy: Cluster, ipFamilyPolicy: PreferDualStack, ipFamilies: [IPv4]}, external: *dual}
  - services: {client: &single {internalTrafficPolicy: Local, ipFamilyPolicy: SingleStack, ipFamilies: [IPv6]}, external: *single}
  network:
  - networkPolicy: {enabled: true, egress: true, clients: [{podSelector: {}}], metrics: [{podSelector: {}}]}
  - networkPolicy: {enabled: false, egress: false, clients: [{namespaceSelector: {}}], metrics: [{namespaceSelector: {}}]}
  tls-managed:
  - tls: {client: {mode: Managed, clientAuth: None}, peer: {mode: Managed, clientAuth: None}}
  - tls: {client: {clientAuth: Required}, peer: {clientAuth: Required}}
  tls-overlap: [{tls: {caOverlap: 1m}}, {tls: {caOverlap: 24h}}]
  tls-names:
  - tls: {client: {mode: Managed, extraNames: [a.example]}}
  - tls: {client: {extraNames: [b.example]}}
  tls-peer-names: # No spec may have them.
  - tls: {peer: {mode: Managed}}
  - tls: {peer: {extraNames: [b.example]}}
  tls-off:
  - tls: {client: {mode: Managed}, peer: {mode: Managed}}
  - tls: {client: {mode: Disabled}, peer: {mode: Disabled}}
  tls-secret:
  - tls: {client: {mode: Secret, secretRef: a}, peer: {mode: Secret, secretRef: a}}
  - tls: {client: {secretRef: b}, peer: {secretRef: b}}
  tls-issuer:
  - tls: {client: &issuer {mode: CertManager, issuerRef: {name: a, kind: ClusterIssuer, group: a.example}}, peer: *issuer}
  - tls: {client: &otherIssuer {issuerRef: {name: b, kind: Issuer, group: b.example}}, peer: *otherIssuer}
  auth:
  - auth: {enabled: true, rootCredentialsSecretRef: root-a}
  - auth: {enabled: false, rootCredentialsSecretRef: root-b}
  leader: [{leader: {preferredZones: [zone1]}}, {leader: {preferredZones: [zone2]}}]
  update:
  - update: {strategy: Rolling, leader: TransferThenRestart, minReadySeconds: 5, maxLagEntries: 500, progressDeadlineSeconds: 600}
  - update: {strategy: Manual, leader: WaitForUser, minReadySeconds: 0, maxLagEntries: 0, progressDeadlineSeconds: 1}
  windows:
  - update: {maintenanceWindows: [{schedule: "* * * * *", durationMinutes: 30, timeZone: Europe/Berlin}]}
  - update: {maintenanceWindows: [{schedule: "0 12 * * *", durationMinutes: 1, timeZone: Asia/Tokyo}]}
  healing:
  - healing: {recreateAfter: 1m, replaceAfter: 5m, maxAttempts: 1}
  - healing: {recreateAfter: 0s, replaceAfter: 0s, maxAttempts: 0}
  maintenance:
  - maintenance:
      defragmentation: {schedule: "*/5 * * * *", timeZone: Europe/Berlin, fragmentationAbove: 0, minReclaim: 1}
      compaction: {schedule: "*/5 * * * *", timeZone: Europe/Berlin, keepRevisions: 10}
      onQuotaExceeded: CompactAndDefragment
  - maintenance:
      defragmentation: {schedule: "0 4 * * *", timeZone: Asia/Tokyo, fragmentationAbove: 50, minReclaim: 1Gi}
      compaction: {schedule: "0 4 * * *", timeZone: Asia/Tokyo, keepRevisions: 0}
      onQuotaExceeded: Alert
  destination: [{backup: {destination: DESTINATION}}, {backup: {destination: DESTINATION}}]
  deltas:
  - {backup: {destination: {s3: {bucket: one}}, delta: {enabled: true, interval: 1m, maxBytes: 1Mi}}, deletion: {finalBackup: true}}
  - {backup: {delta: {enabled: false, interval: 2m, maxBytes: 2Mi}}, deletion: {finalBackup: false}}
  backup:
  - backup: {encryptionKeySecretRef: a, bytesPerSecond: 1Mi, resources: {limits: {cpu: 1}}, serviceAccountName: a, allowedDestinations: Own, allowSharedRepository: true, compress: true, scratchStorageClassName: a}
  - backup: {encryptionKeySecretRef: b, bytesPerSecond: 2Mi, resources: {limits: {cpu: 2}}, serviceAccountName: b, allowedDestinations: Any, allowSharedRepository: false, compress: false, scratchStorageClassName: b}
  protection: [{deletion: {protect: true}}, {deletion: {protect: false}}]
  empty: [{bootstrap: {empty: true}}, {bootstrap: {empty: false}}]
  claim: [{bootstrap: {volumeClaim: data-c-0-aa}}, {bootstrap: {volumeClaim: data-c-1-bb}}]
  recovery:
  - bootstrap: {recovery: {backupRef: a, encryptionKeySecretRef: a, target: {revision: 1}, asOf: "2026-01-01T00:00:00Z", revisionBump: 1, markCompacted: false}}
  - bootstrap: {recovery: {backupRef: b, encryptionKeySecretRef: b, target: {revision: 2}, asOf: "2026-01-02T00:00:00Z", revisionBump: 2, markCompacted: true}}
  location:
  - bootstrap: {recovery: {location: "s3://one", source: DESTINATION, target: {time: "2026-01-01T00:00:00Z"}}}
  - bootstrap: {recovery: {location: "s3://two", source: DESTINATION, target: {time: "2026-01-02T00:00:00Z"}}}
  snapshot:
  - bootstrap: {etcdSnapshot: {location: "s3://one/db", source: DESTINATION, skipHashCheck: true, revisionBump: 1}}
  - bootstrap: {etcdSnapshot: {location: "s3://two/db", source: DESTINATION, skipHashCheck: false, revisionBump: 2}}
  standby:
  - standby: {endpoints: ["https://a.example:2379"], caSecretRef: a, certificateSecretRef: a, username: a, passwordSecretRef: a, maxLagSeconds: 10}
  - standby: {endpoints: ["https://b.example:2379"], caSecretRef: b, certificateSecretRef: b, username: b, passwordSecretRef: b, maxLagSeconds: 20}
  monitoring:
  - monitoring: {serviceMonitor: true, prometheusRule: true, dashboard: true, labels: {a: a}}
  - monitoring: {serviceMonitor: false, prometheusRule: false, dashboard: false, labels: {a: b}}
  injection:
  - injection: {enabled: true, namespaces: [{name: a, prefixes: [a/]}]}
  - injection: {enabled: false, namespaces: [{name: b, prefixes: [b/]}]}

KvorumUser:
  base: {clusterRef: kv, permissions: [{prefix: web/, access: ReadWrite}]}
  identity:
  - {clusterRef: kv, clusterNamespace: db, username: a, secretName: a}
  - {clusterRef: other, clusterNamespace: other, username: b, secretName: b}
  authentication: [{authentication: Certificate}, {authentication: Password}]
  permissions:
  - permissions: [{prefix: web/, access: ReadWrite}]
  - permissions: [{prefix: web/a/, access: Write}]
  quotas:
  - quotas: [{prefix: web/, maxBytes: 1Mi, maxKeys: 10}]
  - quotas: [{prefix: web/a/, maxBytes: 2Mi, maxKeys: 20}]
  secret:
  - secretTemplate: {labels: {a: a}, annotations: {a: a}, extraKeys: {a: password}}
  - secretTemplate: {labels: {a: b}, annotations: {a: b}, extraKeys: {a: username}}
  rotation:
  - rotation: {schedule: "0 3 1 * *", timeZone: Europe/Berlin, gracePeriod: 1h}
  - rotation: {schedule: "* * * * *", timeZone: Asia/Tokyo, gracePeriod: 2h}

KvorumBackupSchedule:
  base: {clusterRef: c, schedule: "0 3 * * *", retention: {keepLast: 2}}
  cluster: [{clusterRef: c}, {clusterRef: other}]
  timing:
  - {schedule: "0 3 * * *", timeZone: Europe/Berlin, suspend: false, immediate: true, startingDeadlineSeconds: 90000, verify: {every: 1}, retention: {keepLast: 2, keepFor: 48h}}
  - {schedule: "0 * * * *", timeZone: Asia/Tokyo, suspend: true, immediate: false, startingDeadlineSeconds: 99000, verify: {every: 2}, retention: {keepLast: 1, keepFor: 0s}}
  template:
  - template: {type: Delta, destination: DESTINATION, encryptionKeySecretRef: a, deletionPolicy: Retain}
  - template: {type: Full, destination: DESTINATION, encryptionKeySecretRef: b, deletionPolicy: Delete}

KvorumBackup:
  base: {}
  all:
  - {clusterRef: a, type: Delta, destination: DESTINATION, encryptionKeySecretRef: a, verify: true, deletionPolicy: Delete}
  - {clusterRef: b, type: Full, destination: DESTINATION, encryptionKeySecretRef: b, verify: false, deletionPolicy: Retain}

KvorumOperation:
  base: {clusterRef: a}
  transfer:
  - {clusterRef: a, ttlSecondsAfterFinished: 1, deadlineSeconds: 1, transferLeader: {to: a}}
  - {clusterRef: b, ttlSecondsAfterFinished: 2, deadlineSeconds: 2, transferLeader: {to: b}}
  restart: [{restart: {members: [a], reason: a}}, {restart: {members: [b], reason: b}}]
  replace: [{replaceMember: {member: a, keepVolume: true}}, {replaceMember: {member: b, keepVolume: false}}]
  defragment: [{defragment: {members: [a]}}, {defragment: {members: [b]}}]
  compact: [{compact: {revision: 1}}, {compact: {revision: 2}}]
  rotate: [{rotateCertificates: {kind: Leaf}}, {rotateCertificates: {kind: CertificateAuthority}}]
  recover:
  - recoverQuorum: {survivor: a, minRevision: 1, acknowledgeDataLoss: true}
  - recoverQuorum: {survivor: b, minRevision: 2, acknowledgeDataLoss: false}
  restore:
  - restoreInPlace: {backupRef: a, revision: 1, acknowledgeDataLoss: true}
  - restoreInPlace: {backupRef: b, revision: 2, acknowledgeDataLoss: false}
  verify: [{verifyBackup: {backupRef: a}}, {verifyBackup: {backupRef: b}}]
  promote: [{promote: {force: true, skipLeaseCheck: true}}, {promote: {force: false, skipLeaseCheck: false}}]
  follow: [{follow: {promotedRevision: 1, acceptSource: true}}, {follow: {promotedRevision: 2, acceptSource: false}}]

KvorumMember:
  base: {}
  all:
  - {clusterName: a, memberName: a-0, ordinal: 0, clusterToken: a, peerURL: "https://a:2380", initialPeers: [a], joinMode: Seed, volumeClaimName: a}
  - {clusterName: b, memberName: b-1, ordinal: 1, clusterToken: b, peerURL: "https://b:2380", initialPeers: [b], joinMode: Join, volumeClaimName: b}
