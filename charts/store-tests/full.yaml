global:
  imageRegistry: registry.example
  imagePullSecrets: [{name: global}]
etcd:
  image: {pullSecrets: [own]}
  commonLabels: {team: "{{ .Release.Name }}"}
  commonAnnotations: {note: common}
  auth:
    rbac: {existingSecret: passwords, existingSecretPasswordKey: root}
    token: {enabled: true, signMethod: ES256, privateKey: {existingSecret: signing, filename: ec.pem}}
    client: {secureTransport: true, enableAuthentication: true, existingSecret: "{{ .Release.Name }}-tls", certFilename: tls.crt, certKeyFilename: tls.key}
    peer: {secureTransport: true, useAutoTLS: true}
  autoCompactionMode: revision
  autoCompactionRetention: 1000000
  extraEnvVars: [{name: ETCD_QUOTA_BACKEND_BYTES, value: "4294967296"}, {name: ETCD_LOG_LEVEL, value: warn}]
  extraEnvVarsCM: options
  persistence: {storageClass: "-", size: 10Gi, labels: {backup: daily}}
  service: {type: LoadBalancer, loadBalancerSourceRanges: [192.0.2.0/24], nodePorts: {client: 32379}, clientPortNameOverride: etcd-client}
  resources: {limits: {memory: 1Gi}}
  containerSecurityContext: {enabled: false}
  readinessProbe: {enabled: true, initialDelaySeconds: 60, periodSeconds: 20}
  startupProbe: {enabled: false}
  podAntiAffinityPreset: hard
  tolerations: [{key: dedicated, operator: Exists}]
  priorityClassName: high
  terminationGracePeriodSeconds: 60
  extraVolumes: [{name: extra, emptyDir: {}}]
  extraVolumeMounts: [{name: extra, mountPath: /extra}]
  sidecars: [{name: sidecar, image: sidecar}]
  extraDeploy: [{apiVersion: v1, kind: ConfigMap, metadata: {name: options}}]
  pdb: {minAvailable: 51%}
  networkPolicy: {allowExternal: false, allowExternalEgress: false, ingressNSMatchLabels: {team: shop}, ingressNSPodMatchLabels: {app: web}}
  metrics: {enabled: true, useSeparateEndpoint: true, podMonitor: {enabled: true}}
