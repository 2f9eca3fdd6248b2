---
apiVersion: "v1"
kind: "Pod"
metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
    karpenter.sh/do-not-disrupt: "true"
    kvorum.io/template-hash: "4e2c21d87ae79f36"
    note: "hello"
  labels:
    kvorum.io/inspection: "kv"
    kvorum.io/member: "kv-4"
    team: "shop"
  name: "kv-4-inspect"
  namespace: "shop"
  ownerReferences:
  - apiVersion: "kvorum.io/v1alpha1"
    controller: true
    kind: "KvorumMember"
    name: "kv-4"
    uid: "99"
spec:
  automountServiceAccountToken: false
  containers:
  - args:
    - "inspect"
    - "/var/lib/kvorum/data"
    - "--json"
    env:
    - name: "_JAVA_OPTIONS"
      value: "-XX:MaxRAMPercentage=40"
    - name: "TZ"
      value: "UTC"
    - name: "KVORUM_PROGRESS_URL"
      value: "http://0.0.0.0:2381"
    image: "store/kvorum:1.2.3"
    imagePullPolicy: "Never"
    name: "kvorum"
    resources:
      limits:
        memory: "2Gi"
      requests:
        cpu: "1"
        memory: "2Gi"
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - "ALL"
      readOnlyRootFilesystem: true
    terminationMessagePolicy: "FallbackToLogsOnError"
    volumeMounts:
    - mountPath: "/var/lib/kvorum"
      name: "data"
    - mountPath: "/tmp"
      name: "tmp"
  enableServiceLinks: false
  imagePullSecrets:
  - name: "pull"
  nodeSelector:
    disk: "fast"
  priorityClassName: "high"
  restartPolicy: "Never"
  securityContext:
    fsGroup: 1000
    fsGroupChangePolicy: "OnRootMismatch"
    runAsGroup: 1001
    runAsNonRoot: true
    runAsUser: 1000
    seccompProfile:
      type: "RuntimeDefault"
  terminationGracePeriodSeconds: 90
  tolerations:
  - effect: "NoSchedule"
    key: "dedicated"
    operator: "Equal"
    value: "kvorum"
  volumes:
  - name: "data"
    persistentVolumeClaim:
      claimName: "data-kv-4-11111111"
  - emptyDir:
      sizeLimit: "64Mi"
    name: "tmp"
