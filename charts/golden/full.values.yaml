image: {repository: mirror/kvorum-operator, tag: pinned, pullPolicy: Always, digest: "sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", pullSecrets: [pull]}
store: {repository: mirror/kvorum, digests: {0.1.0: "sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"}, pullSecrets: [pull, other]}
agent: {repository: mirror/kvorum-native, digests: {0.1.0: "sha256:cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc"}}
assignedUsers: true
crds: {update: false}
injection: {port: 10250, failurePolicy: Fail, repair: false, dns: {nameservers: [169.254.20.10, "fd00::a"], searches: [corp.example]}}
watchNamespaces: [shop, bank]
clusterDomain: example.local
replicas: 2
serviceAccount: {name: own, annotations: {a: b}}
resources: {limits: {memory: 1Gi}}
jvmOptions: -Xmx512m
extraEnv: [{name: TZ, value: UTC}, {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
commonLabels: {team: common, cost-center: "4711", app.kubernetes.io/name: ignored}
topologySpreadConstraints:
- {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}
- {maxSkew: 2, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {team: platform}}}
podLabels: {team: platform}
podAnnotations: {note: hello}
nodeSelector: {disk: fast}
tolerations: [{key: a, operator: Exists}]
affinity: {nodeAffinity: {}}
priorityClassName: high
console: {enabled: true, port: 9443, actions: true, tlsSecret: console-tls}
serviceMonitor: {enabled: true, labels: {release: stack}}
prometheusRule: {enabled: true, labels: {release: stack}}
aggregatedRoles: false
