# The operator's image.
image:
  repository: kvorum/kvorum-operator
  tag: ""            # Default: the chart's appVersion.
  digest: ""         # sha256:..., for policies that require a digest.
  pullPolicy: IfNotPresent
  pullSecrets: []    # Names of image pull Secrets in the operator's namespace.

# The members' image, for clusters that do not set their own. The tag is each cluster's spec.version.
store:
  repository: kvorum/kvorum
  digests: {}        # The digest of each version, for policies that require one: {0.9.0: "sha256:..."}
  pullSecrets: []    # Names of image pull Secrets that exist in each cluster's namespace.

# The native image for the injected agents of those clusters, such as kvorum/kvorum-native.
# The tag is each cluster's spec.version. Default: the members' image.
agent:
  repository: ""
  digests: {}

# The architecture of both images, as in the node label kubernetes.io/arch. Pods run only on such nodes.
# Set it to "" for multi-architecture images. With auto, it is arm64 if Helm finds only such nodes at the installation, and otherwise amd64.
architecture: auto

# Whether the platform assigns user and group IDs to pods, as OpenShift does: true, false, or auto to detect OpenShift.
# If it does not, members run as user 1001.
assignedUsers: auto

# The namespaces to manage. The operator gets RBAC permissions only in these. Default: all namespaces.
watchNamespaces: []

crds:
  # Whether the operator updates its CRDs when it starts. Helm installs CRDs once and never updates them.
  # With false, apply them yourself before each upgrade: kubectl apply --server-side --force-conflicts -f crds/
  # Default: true, or the value of the alias updateKinds if you set that.
  update: null

# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

# The number of operator pods. One is the leader, and the others are standbys.
# More than one keeps the webhook available during a drain, and comes with a PodDisruptionBudget.
replicas: 2

# The operator's ServiceAccount. Default name: the operator's name.
serviceAccount:
  name: ""
  annotations: {}

# CPU and memory of the operator's container.
resources:
  requests:
    cpu: 200m
    memory: 384Mi
  limits:
    memory: 512Mi

# JVM options for the operator.
jvmOptions: ""

# Additional environment variables for the operator's container, such as [{name: TZ, value: UTC}].
extraEnv: []

# Labels for all resources of the chart and for the operator's pods.
commonLabels: {}

# Metadata and scheduling of the operator's pods.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
# The pods run on different nodes if there are several. A constraint for kubernetes.io/hostname replaces that rule.
topologySpreadConstraints: []  # A constraint without a labelSelector selects the operator's pods.
priorityClassName: ""

# The webhook that injects an agent as a sidecar into pods with the label kvorum.io/inject.
injection:
  enabled: true
  port: 8443         # Use 10250 or 443 if the API server cannot reach other ports, as on private GKE clusters.
  # What happens to a pod while no operator pod responds. Ignore creates it without an agent, and Fail refuses it.
  # Fail also refuses a pod that cannot get its agent if its workload has no working pod to lose.
  failurePolicy: Ignore
  # Whether the operator evicts pods that have no working agent, so that their controllers create them again.
  repair: true
  # The DNS settings that the kubelet gives to pods. Pods with the annotation kvorum.io/dns keep them.
  # Default: those in the resolv.conf of the operator's pod.
  dns:
    nameservers: []  # The kubelet's clusterDNS, such as [169.254.20.10].
    searches: []     # The nodes' search domains, which follow those of the cluster.

# The ValidatingAdmissionPolicy that rejects the deletion of clusters with spec.deletion.protect.
# It does not affect other clusters.
deletionProtection:
  admissionPolicy: true

restores:
  # What clusters may be restored from, in place or at their creation. Own allows only the KvorumBackups
  # of a cluster with the same name, and no location or etcd snapshot.
  allowedSources: Any

# The web console. It shows each user the clusters, members, backups and keys that RBAC allows them to read.
console:
  enabled: false
  port: 8082
  actions: false     # Lets users change keys, disarm alarms and start operations and backups, as far as RBAC allows them.
  tlsSecret: ""      # A kubernetes.io/tls Secret in the operator's namespace. If empty, only kubectl port-forward reaches the console.

# A ServiceMonitor for the operator's metrics. It needs the Prometheus Operator's CRDs.
serviceMonitor:
  enabled: false
  labels: {}         # kube-prometheus-stack selects only resources with {release: ITS_RELEASE_NAME}.

# A PrometheusRule with alerts on the operator's metrics. It needs the Prometheus Operator's CRDs.
prometheusRule:
  enabled: false
  labels: {}

# ConfigMaps with the Grafana dashboards, labeled for Grafana's dashboard sidecar.
dashboards:
  enabled: false
  labels: {grafana_dashboard: "1"}
  annotations: {}    # For example, {grafana_folder: Kvorum}.

# Lets every authenticated user read the operator's Lease, so that kubectl kvorum status can warn when no operator runs.
# Turn it off if a policy forbids bindings to the group system:authenticated.
publicLease: true

# Adds Kvorum's resources to the built-in ClusterRoles admin, edit and view.
aggregatedRoles: true
