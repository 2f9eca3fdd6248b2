---
apiVersion: "v1"
kind: "Pod"
metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: "tmp"
    kvorum.io/config-hash: "494127b4696bbeff751a86c65463e0a549941d1e199ae3cc19585b003a0cddbb"
    kvorum.io/image: "store/kvorum:1.2.3"
    kvorum.io/start-mode: "EXISTING"
    kvorum.io/start-peers: "kv-4=https://kv-4.kv-peer.shop.svc:2380"
    kvorum.io/start-token: "token-2"
    kvorum.io/template-hash: "fcbdae72ee417af9"
    kvorum.io/version: "1.2.3"
  labels:
    app.kubernetes.io/instance: "kv"
    app.kubernetes.io/managed-by: "kvorum-operator"
    app.kubernetes.io/name: "kvorum"
    kvorum.io/cluster: "kv"
    kvorum.io/member: "kv-4"
    kvorum.io/role: "learner"
    kvorum.io/serving: "true"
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
    - "--version"
    env:
    - name: "_JAVA_OPTIONS"
      value: "-XX:MaxRAMPercentage=40"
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
  initContainers:
  - args:
    - "restore"
    - "--destination=s3://safe/kvorum/shop"
    - "--s3-endpoint=https://s3.shop:9000"
    - "--s3-region=eu-1"
    - "--s3-path-style"
    - "--s3-ca-file=/etc/kvorum/backup-ca/ca.crt"
    - "--encryption-key-file=/etc/kvorum/backup-key/key"
    - "--id=nightly-1-77"
    - "--revision=1234"
    - "--data-dir=/var/lib/kvorum/data"
    - "--revision-bump=1000000000"
    - "--mark-compacted=true"
    - "--name=kv-4"
    - "--initial-cluster=kv-4=https://kv-4.kv-peer.shop.svc:2380"
    - "--initial-cluster-token=token-2"
    - "--initial-advertise-peer-urls=https://kv-4.kv-peer.shop.svc:2380"
    - "--result-file=/dev/termination-log"
    - "--root-password-file=/etc/kvorum/credentials/password"
    env:
    - name: "_JAVA_OPTIONS"
      value: "-XX:MaxRAMPercentage=40"
    - name: "AWS_ACCESS_KEY_ID"
      valueFrom:
        secretKeyRef:
          key: "AWS_ACCESS_KEY_ID"
          name: "s3-key"
    - name: "AWS_SECRET_ACCESS_KEY"
      valueFrom:
        secretKeyRef:
          key: "AWS_SECRET_ACCESS_KEY"
          name: "s3-key"
    - name: "AWS_SESSION_TOKEN"
      valueFrom:
        secretKeyRef:
          key: "AWS_SESSION_TOKEN"
          name: "s3-key"
          optional: true
    - name: "KVORUM_PROGRESS_URL"
      value: "http://0.0.0.0:2381"
    image: "store/kvorum:1.2.3"
    imagePullPolicy: "Never"
    name: "restore"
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
    terminationMessagePath: "/dev/termination-log"
    terminationMessagePolicy: "FallbackToLogsOnError"
    volumeMounts:
    - mountPath: "/var/lib/kvorum"
      name: "data"
    - mountPath: "/tmp"
      name: "tmp"
    - mountPath: "/etc/kvorum/backup-ca"
      name: "backup-ca"
      readOnly: true
    - mountPath: "/etc/kvorum/backup-key"
      name: "backup-key"
      readOnly: true
    - mountPath: "/etc/kvorum/credentials"
      name: "credentials"
      readOnly: true
  restartPolicy: "OnFailure"
  securityContext:
    fsGroup: 1000
    fsGroupChangePolicy: "OnRootMismatch"
    runAsGroup: 1001
    runAsNonRoot: true
    runAsUser: 1000
    seccompProfile:
      type: "RuntimeDefault"
  subdomain: "kv-peer"
  terminationGracePeriodSeconds: 60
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
  - name: "backup-ca"
    secret:
      defaultMode: 288
      items:
      - key: "ca.crt"
        path: "ca.crt"
      secretName: "s3-ca"
  - name: "backup-key"
    secret:
      defaultMode: 288
      items:
      - key: "key"
        path: "key"
      secretName: "backup-key"
  - name: "credentials"
    secret:
      defaultMode: 288
      items:
      - key: "password"
        path: "password"
      secretName: "kv-root"
  - name: "root-password"
    secret:
      defaultMode: 288
      items:
      - key: "password"
        path: "password"
      optional: true
      secretName: "kv-root"
