# Image of the operator.
image:
  repository: kvorum/kvorum-operator
  tag: ""            # the chart's appVersion when empty
  digest: ""         # sha256:..., for policies that demand one
  pullPolicy: IfNotPresent
  pullSecrets: []    # names of Secrets in the operator's namespace

# Image of the store, for clusters that name none; the tag is each cluster's version.
store:
  repository: kvorum/kvorum
  digests: {}        # of each version, for policies that demand one: {0.1.0: "sha256:..."}
  pullSecrets: []    # names of Secrets that are in each cluster's namespace

# Native image for the agents of those clusters, such as kvorum/kvorum-native; the tag is each cluster's version. Without it they run the store's image.
agent:
  repository: ""
  digests: {}

# Architecture of the nodes that both images are for, as their label kubernetes.io/arch has it; empty for images of several.
architecture: amd64

# Whether the platform gives pods their users and groups, as OpenShift does: true, false, or auto for "on OpenShift". Elsewhere members run as user 1001.
assignedUsers: auto

# Namespaces to look after; empty for all. With names, rights are given in these alone.
watchNamespaces: []

# The operator brings the definitions of its kinds (crds/) up to its own version when it starts, for Helm installs them once and never changes them.
# With false somebody else has to before each upgrade: kubectl apply --server-side --force-conflicts -f crds/
updateKinds: true

# DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

# More than one is for a faster take-over, and so that the webhook is always there: one works, the others wait for its lease.
replicas: 1

serviceAccount:
  name: ""
  annotations: {}

resources:
  requests:
    cpu: 200m
    memory: 384Mi
  limits:
    memory: 512Mi

# Options of the operator's Java runtime.
jvmOptions: ""

# More environment variables of the operator's container, for example [{name: TZ, value: UTC}].
extraEnv: []

# Labels of every object of the chart, and of the operator's pods.
commonLabels: {}

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []  # one without a labelSelector selects the operator's pods
priorityClassName: ""

# The webhook that gives pods with the label kvorum.io/inject an agent.
injection:
  enabled: true
  port: 8443         # of the operator's pod; 10250 or 443 where a firewall lets the API server reach no other, as on private GKE clusters

# The ValidatingAdmissionPolicy that refuses to delete clusters with spec.deletion.protect. It affects no other cluster.
deletionProtection:
  admissionPolicy: true

# The console: clusters, members, backups and keys in a browser, for each caller as far as its own rights go.
console:
  enabled: false
  port: 8082
  actions: false     # callers who may create KvorumOperations and KvorumBackups can do so in the console
  tlsSecret: ""      # name of a kubernetes.io/tls Secret in the operator's namespace; without it only kubectl port-forward reaches the console

# A ServiceMonitor for the operator's own metrics; needs the Prometheus operator's kinds.
serviceMonitor:
  enabled: false
  labels: {}         # kube-prometheus-stack looks at objects with {release: ITS_RELEASE} alone

# A PrometheusRule with alerts on the operator's own metrics; needs the Prometheus operator's kinds.
prometheusRule:
  enabled: false
  labels: {}

# Grafana dashboards as ConfigMaps with the label that Grafana's sidecar looks for.
dashboards:
  enabled: false
  labels: {grafana_dashboard: "1"}
  annotations: {}    # for example {grafana_folder: Kvorum}

# Roles that a cluster's own admin, edit and view roles take in.
aggregatedRoles: true
