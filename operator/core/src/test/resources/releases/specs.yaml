# ReleaseRecorder records a member for each of these specs, unless the release lacks one of its fields.
minimal: {}
plain:
  tls: {client: {mode: Disabled}, peer: {mode: Disabled}}
mtls:
  auth: {enabled: true}
  tls: {client: {mode: Managed, clientAuth: Required}}
secrets:
  tls:
    client: {mode: Secret, secretRef: client-tls, clientAuth: Required}
    peer: {mode: Secret, secretRef: peer-tls}
cert-manager:
  tls:
    client: {mode: CertManager, issuerRef: {name: ca}, clientAuth: None}
    peer: {mode: CertManager, issuerRef: {name: ca}}
options:
  config: {log-level: debug, snapshot-count: "5000", warning-apply-duration: 200ms, experimental-corrupt-check-time: 10m}
  quotaBytes: 536870912
  autoCompaction: {mode: Revision, retention: "1000"}
  heartbeatInterval: 200ms
  electionTimeout: 2s
  jvmOptions: [-Xss512k]
template:
  image: {repository: registry.example/kvorum, pullPolicy: Always, pullSecrets: [pull]}
  resources: {requests: {cpu: 500m, memory: 1Gi}, limits: {cpu: 2, memory: 1Gi}}
  podTemplate:
    labels: {team: shop}
    annotations: {example.com/owner: shop}
    nodeSelector: {disk: fast}
    affinity:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {team: shop}}}
    tolerations: [{key: dedicated, operator: Equal, value: store, effect: NoSchedule}]
    topologySpreadConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: ScheduleAnyway}]
    priorityClassName: system-cluster-critical
    securityContext: {runAsUser: 2000, fsGroup: 2000, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
    terminationGracePeriodSeconds: 30
    extraEnv: [{name: TZ, value: UTC}, {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
digest:
  image: {digests: {0.1.0: "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"}}
backup:
  backup: {destination: {gcs: {bucket: safe}}, serviceAccountName: backups}
  services: {external: {type: LoadBalancer}}
standby:
  standby: {endpoints: ["https://etcd.example:2379"], caSecretRef: ca, certificateSecretRef: client, passwordSecretRef: root}
