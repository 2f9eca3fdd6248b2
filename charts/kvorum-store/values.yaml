# The first three values are Kvorum's own. The others have the names that Bitnami's etcd chart uses.
# docs/bitnami.md lists the values of that chart that are refused or ignored.

# The members' image. image.repository and image.tag are ignored, because parent charts set them to etcd's image.
store:
  repository: kvorum/kvorum
  tag: ""            # Default: the chart's appVersion.
  digest: ""

# What a member does when its volume is empty. Changing this value restarts no member.
#   bootstrap   It creates a new cluster, if all other members run with empty volumes too.
#   refuse      It does not start.
#   join        It joins the running cluster, after `etcdctl member add`.
#   auto        It creates a new cluster only until the release has had a ready member.
emptyVolume: auto

# How long a member may take to start, including the conversion of etcd's data.
startupTimeoutSeconds: 3600

# The number of members. It cannot change after the installation.
replicaCount: 1

nameOverride: ""
fullnameOverride: ""
namespaceOverride: ""
clusterDomain: cluster.local
initialClusterToken: etcd-cluster-k8s
commonLabels: {}
commonAnnotations: {}

image:
  pullPolicy: IfNotPresent
  pullSecrets: []

auth:
  rbac:
    create: true                   # Requires a login. Each member sets root's password when it starts.
    rootPassword: ""               # Default: the password in the chart's Secret, or a random one.
    existingSecret: ""
    existingSecretPasswordKey: ""  # Default: etcd-root-password.
  token:
    enabled: true
    type: jwt                      # jwt or simple.
    signMethod: RS256
    ttl: 10m
    privateKey:
      existingSecret: ""           # Default: the key in the chart's Secret, or a new RSA key.
      filename: jwt-token.pem
  # TLS for clients.
  client:
    secureTransport: false
    useAutoTLS: false              # Uses a self-signed certificate instead of existingSecret.
    enableAuthentication: false    # Requires client certificates (mTLS).
    existingSecret: ""
    certFilename: cert.pem
    certKeyFilename: key.pem
    caFilename: ""                 # Default: ca.crt with enableAuthentication, and otherwise no CA.
  # TLS between the members. secureTransport cannot change after the installation.
  peer:
    secureTransport: false
    useAutoTLS: false
    enableAuthentication: false
    existingSecret: ""
    certFilename: cert.pem
    certKeyFilename: key.pem
    caFilename: ""

logLevel: info
autoCompactionMode: ""
autoCompactionRetention: ""

# Further options, as ETCD_* variables: a list, the name of a ConfigMap, and the name of a Secret.
extraEnvVars: []
extraEnvVarsCM: ""
extraEnvVarsSecret: ""

persistence:
  enabled: true      # false works only with one member, which then loses its data with its pod.
  storageClass: ""   # "-" selects volumes without a class.
  accessModes: [ReadWriteOnce]
  size: 8Gi
  selector: {}
  labels: {}
  annotations: {}

containerPorts:
  client: 2379
  peer: 2380
  metrics: 9090      # Serves the probes and /metrics, without TLS.

service:
  enabled: true
  type: ClusterIP
  ports:
    client: 2379
    metrics: 9090
  nodePorts:
    client: ""
    metrics: ""
  clientPortNameOverride: ""
  peerPortNameOverride: ""
  metricsPortNameOverride: ""
  clusterIP: ""
  externalIPs: []
  externalTrafficPolicy: Cluster
  loadBalancerClass: ""
  loadBalancerIP: ""
  loadBalancerSourceRanges: []
  sessionAffinity: None
  sessionAffinityConfig: {}
  extraPorts: []
  annotations: {}
  headless:
    annotations: {}

# Default: requests of 100m CPU and 256Mi of memory, and no limits.
resources: {}

podSecurityContext:
  enabled: true
  fsGroup: 1001
  fsGroupChangePolicy: Always   # It also opens files that etcd has written as another user.
containerSecurityContext:
  enabled: true
  runAsUser: 1001
  runAsGroup: 1001
  runAsNonRoot: true
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
  seccompProfile:
    type: RuntimeDefault

livenessProbe:
  enabled: true
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
# This probe is always on, because a rolling update relies on it to keep the quorum.
readinessProbe:
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 3

updateStrategy:
  type: RollingUpdate
terminationGracePeriodSeconds: ""
podLabels: {}
podAnnotations: {}
podAntiAffinityPreset: soft   # soft, hard or "". It spreads the members over the nodes, unless affinity is set.
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
runtimeClassName: ""
schedulerName: ""
hostAliases: []
shareProcessNamespace: false
automountServiceAccountToken: false
initContainers: []
sidecars: []
extraVolumes: []
extraVolumeMounts: []
extraDeploy: []

serviceAccount:
  create: true
  name: ""
  labels: {}
  annotations: {}

# Default: one member at a time may be evicted.
pdb:
  create: true
  minAvailable: ""
  maxUnavailable: ""

networkPolicy:
  enabled: auto              # true, false, or auto: if the release has a policy, or a value below asks for one.
  allowExternal: true        # false admits only pods with the label FULLNAME-client=true, and those selected below.
  ingressNSMatchLabels: {}
  ingressNSPodMatchLabels: {}
  extraIngress: []
  allowExternalEgress: true  # false allows only DNS and the other members.
  extraEgress: []

metrics:
  enabled: false
  useSeparateEndpoint: false  # Adds the metrics port to the Services.
  podAnnotations:
    prometheus.io/scrape: "true"
    prometheus.io/port: "{{ .Values.containerPorts.metrics }}"
  podMonitor:
    enabled: false
    namespace: monitoring
    interval: 30s
    scrapeTimeout: 30s
    additionalLabels: {}
    relabelings: []
