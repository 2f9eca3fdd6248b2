---
apiVersion: "v1"
kind: "Pod"
metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: "tmp"
    kvorum.io/annotations-from-spec: "note"
    kvorum.io/config-hash: "dea747ba775164c5b6d3e9c804233a8b48204109bb597d80df47af01ccca3132"
    kvorum.io/image: "store/kvorum:1.2.3"
    kvorum.io/labels-from-spec: "team"
    kvorum.io/start-mode: "EXISTING"
    kvorum.io/start-peers: "kv-0=https://kv-0.kv-peer.shop.svc:2380,kv-4=https://kv-4.kv-peer.shop.svc:2380"
    kvorum.io/start-token: "token-1"
    kvorum.io/template-hash: "4e2c21d87ae79f36"
    kvorum.io/version: "1.2.3"
    note: "hello"
  labels:
    app.kubernetes.io/instance: "kv"
    app.kubernetes.io/managed-by: "kvorum-operator"
    app.kubernetes.io/name: "kvorum"
    kvorum.io/cluster: "kv"
    kvorum.io/member: "kv-4"
    kvorum.io/role: "voter"
    kvorum.io/serving: "true"
    team: "shop"
  name: "kv-4"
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
    - "--config-file=/etc/kvorum/config/kvorum.yaml"
    env:
    - name: "_JAVA_OPTIONS"
      value: "-XX:MaxRAMPercentage=40"
    - name: "TZ"
      value: "UTC"
    - name: "KVORUM_AUTH_ROOT_PASSWORD_FILE"
      valueFrom:
        configMapKeyRef:
          key: "KVORUM_AUTH_ROOT_PASSWORD_FILE"
          name: "kv-4-config"
          optional: true
    image: "store/kvorum:1.2.3"
    imagePullPolicy: "Never"
    livenessProbe:
      failureThreshold: 6
      httpGet:
        path: "/livez"
        port: "metrics"
        scheme: "HTTP"
      periodSeconds: 10
      timeoutSeconds: 5
    name: "kvorum"
    ports:
    - containerPort: 2379
      name: "client"
      protocol: "TCP"
    - containerPort: 2380
      name: "peer"
      protocol: "TCP"
    - containerPort: 2381
      name: "metrics"
      protocol: "TCP"
    readinessProbe:
      failureThreshold: 2
      httpGet:
        path: "/readyz?exclude=non_learner"
        port: "metrics"
        scheme: "HTTP"
      periodSeconds: 2
      timeoutSeconds: 3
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
    startupProbe:
      failureThreshold: 450
      httpGet:
        path: "/livez"
        port: "metrics"
        scheme: "HTTP"
      periodSeconds: 2
      timeoutSeconds: 5
    terminationMessagePolicy: "FallbackToLogsOnError"
    volumeMounts:
    - mountPath: "/var/lib/kvorum"
      name: "data"
    - mountPath: "/etc/kvorum/config"
      name: "config"
      readOnly: true
    - mountPath: "/tmp"
      name: "tmp"
    - mountPath: "/etc/kvorum/tls/client"
      name: "tls-client"
      readOnly: true
    - mountPath: "/etc/kvorum/tls/peer"
      name: "tls-peer"
      readOnly: true
    - mountPath: "/etc/kvorum/root"
      name: "root-password"
      readOnly: true
  enableServiceLinks: false
  hostname: "kv-4"
  imagePullSecrets:
  - name: "pull"
  nodeSelector:
    disk: "fast"
  priorityClassName: "high"
  restartPolicy: "Always"
  securityContext:
    fsGroup: 1000
    fsGroupChangePolicy: "OnRootMismatch"
    runAsGroup: 1001
    runAsNonRoot: true
    runAsUser: 1000
    seccompProfile:
      type: "RuntimeDefault"
  subdomain: "kv-peer"
  terminationGracePeriodSeconds: 90
  tolerations:
  - effect: "NoSchedule"
    key: "dedicated"
    operator: "Equal"
    value: "kvorum"
  topologySpreadConstraints:
  - labelSelector:
      matchLabels:
        kvorum.io/cluster: "kv"
    maxSkew: 1
    nodeTaintsPolicy: "Honor"
    topologyKey: "topology.kubernetes.io/zone"
    whenUnsatisfiable: "ScheduleAnyway"
  - labelSelector:
      matchLabels:
        kvorum.io/cluster: "kv"
    maxSkew: 1
    nodeTaintsPolicy: "Honor"
    topologyKey: "kubernetes.io/hostname"
    whenUnsatisfiable: "ScheduleAnyway"
  volumes:
  - name: "data"
    persistentVolumeClaim:
      claimName: "data-kv-4-11111111"
  - configMap:
      name: "kv-4-config"
    name: "config"
  - emptyDir:
      sizeLimit: "64Mi"
    name: "tmp"
  - name: "tls-client"
    secret:
      defaultMode: 288
      secretName: "kv-4-client-tls"
  - name: "tls-peer"
    secret:
      defaultMode: 288
      secretName: "kv-4-peer-tls"
  - name: "root-password"
    secret:
      defaultMode: 288
      items:
      - key: "password"
        path: "password"
      optional: true
      secretName: "kv-root"
