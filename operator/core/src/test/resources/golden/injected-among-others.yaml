---
apiVersion: "v1"
kind: "Pod"
metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: "kvorum-agent-data"
    kvorum.io/mirror: "shop/public/,services/"
    kvorum.io/prefixes: "shop/,cache/"
  generateName: "web-7d4f9c-"
  labels:
    app: "web"
    app.kubernetes.io/version: "2.1"
    kvorum.io/inject: "kv"
    pod-template-hash: "7d4f9c"
  ownerReferences:
  - apiVersion: "apps/v1"
    controller: true
    kind: "ReplicaSet"
    name: "web-7d4f9c"
    uid: "u"
spec:
  containers:
  - env:
    - name: "KVORUM_ENDPOINTS"
      value: "http://127.0.0.1:2379"
    - name: "ETCDCTL_ENDPOINTS"
      value: "http://127.0.0.1:2379"
    image: "web:1"
    name: "web"
    ports:
    - containerPort: 2381
  imagePullSecrets:
  - name: "mine"
  - name: "pull"
  initContainers:
  - args:
    - "agent"
    - "--endpoints=https://kv-0.kv-peer.shop.svc:2379,https://kv-3.kv-peer.shop.svc:2379,https://kv-client.shop.svc:2379"
    - "--cacert=/etc/kvorum/ca.crt"
    - "--cert=/etc/kvorum/tls.crt"
    - "--key=/etc/kvorum/tls.key"
    - "--listen-client-urls=http://127.0.0.1:2379"
    - "--listen-metrics-urls=http://0.0.0.0:2382"
    - "--data-dir=/tmp/copy"
    - "--mirror-max-bytes=67108864"
    - "--mirror=shop/public/"
    - "--mirror=services/"
    env:
    - name: "POD_NAME"
      valueFrom:
        fieldRef:
          fieldPath: "metadata.name"
    - name: "POD_IP"
      valueFrom:
        fieldRef:
          fieldPath: "status.podIP"
    - name: "KVORUM_AGENT_ADVERTISE_CLIENT_URL"
      value: "http://127.0.0.1:2379"
    image: "store/kvorum:1.2.3"
    imagePullPolicy: "Never"
    livenessProbe:
      failureThreshold: 6
      httpGet:
        path: "/livez"
        port: 2382
        scheme: "HTTP"
      periodSeconds: 10
      timeoutSeconds: 5
    name: "kvorum-agent"
    ports:
    - containerPort: 2379
      name: "kvorum-agent"
      protocol: "TCP"
    - containerPort: 2382
      name: "kvorum-metrics"
      protocol: "TCP"
    readinessProbe:
      failureThreshold: 2147483647
      httpGet:
        path: "/readyz?once"
        port: 2382
        scheme: "HTTP"
      periodSeconds: 2
      timeoutSeconds: 3
    resources:
      limits:
        memory: "512Mi"
      requests:
        cpu: "50m"
        memory: "192Mi"
    restartPolicy: "Always"
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - "ALL"
      privileged: false
      readOnlyRootFilesystem: true
      runAsNonRoot: true
      seccompProfile:
        type: "RuntimeDefault"
    startupProbe:
      failureThreshold: 600
      httpGet:
        path: "/livez"
        port: 2382
        scheme: "HTTP"
      periodSeconds: 1
      timeoutSeconds: 5
    volumeMounts:
    - mountPath: "/etc/kvorum"
      name: "kvorum-agent-credentials"
      readOnly: true
    - mountPath: "/tmp"
      name: "kvorum-agent-data"
  - env:
    - name: "KVORUM_ENDPOINTS"
      value: "http://127.0.0.1:2379"
    - name: "ETCDCTL_ENDPOINTS"
      value: "http://127.0.0.1:2379"
    - name: "A"
      value: "b"
    image: "web:1"
    name: "migrate"
  - image: "mesh:1"
    name: "mesh"
    restartPolicy: "Always"
  volumes:
  - emptyDir: {}
    name: "own"
  - name: "kvorum-agent-credentials"
    secret:
      defaultMode: 292
      secretName: "kvorum-agent-web"
  - emptyDir: {}
    name: "kvorum-agent-data"
