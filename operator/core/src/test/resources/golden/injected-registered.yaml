---
apiVersion: "v1"
kind: "Pod"
metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: "kvorum-agent-data"
    kvorum.io/agent-port: "12379"
    kvorum.io/agent-resources: "cpu=200m,memory=1Gi"
    kvorum.io/dns-port: "2381"
    kvorum.io/prefixes: "shop/,cache/"
    kvorum.io/register: "web"
    kvorum.io/register-metadata: "weight=10, note=a$(b)"
    kvorum.io/stale-reads: "true"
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
      value: "http://127.0.0.1:12379"
    - name: "ETCDCTL_ENDPOINTS"
      value: "mine"
    - name: "URL"
      value: "$(KVORUM_ENDPOINTS)"
    image: "web:1"
    lifecycle:
      preStop:
        httpGet:
          httpHeaders:
          - name: "Kvorum-Hook-Password"
            value: "RANDOM"
          path: "/drain?seconds=5&limit=10"
          port: 2382
    name: "web"
    ports:
    - containerPort: 8080
      name: "http"
    - containerPort: 53
      name: "udp"
      protocol: "UDP"
    readinessProbe:
      httpGet:
        path: "/healthz?full=1"
        port: "http"
      periodSeconds: 3
  - env:
    - name: "KVORUM_ENDPOINTS"
      value: "http://127.0.0.1:12379"
    - name: "ETCDCTL_ENDPOINTS"
      value: "http://127.0.0.1:12379"
    image: "helper:1"
    lifecycle:
      preStop:
        exec:
          command:
          - "drain"
    name: "helper"
  initContainers:
  - args:
    - "agent"
    - "--endpoints=https://kv-0.kv-peer.shop.svc:2379,https://kv-3.kv-peer.shop.svc:2379,https://kv-client.shop.svc:2379"
    - "--cacert=/etc/kvorum/ca.crt"
    - "--user=agent:shop:web"
    - "--password-file=/etc/kvorum/password"
    - "--listen-client-urls=http://127.0.0.1:12379"
    - "--listen-metrics-urls=http://0.0.0.0:2382"
    - "--data-dir=/tmp/copy"
    - "--mirror-max-bytes=134217728"
    - "--mirror=cache/"
    - "--mirror=shop/"
    - "--stale-reads"
    - "--dns-listen=127.0.0.1:2381"
    - "--register=web"
    - "--register-port=8080"
    - "--register-metadata=weight=10"
    - "--register-metadata=note=a$$(b)"
    - "--register-metadata=zone=$(POD_ZONE)"
    - "--register-metadata=version=$(POD_VERSION)"
    - "--register-named-port=http=8080"
    - "--readiness=http://:8080/healthz?full=1"
    - "--readiness-initial-delay=0s"
    - "--readiness-period=3s"
    - "--readiness-timeout=1s"
    - "--readiness-success-threshold=1"
    - "--readiness-failure-threshold=3"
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
      value: "http://127.0.0.1:12379"
    - name: "ETCDCTL_ENDPOINTS"
      value: "http://127.0.0.1:12379"
    - name: "POD_ZONE"
      valueFrom:
        fieldRef:
          fieldPath: "metadata.labels['topology.kubernetes.io/zone']"
    - name: "POD_VERSION"
      valueFrom:
        fieldRef:
          fieldPath: "metadata.labels['app.kubernetes.io/version']"
    - name: "KVORUM_AGENT_POD_LABEL"
      value: "/etc/kvorum-pod/inject=kv"
    - name: "KVORUM_AGENT_POD_HOOK_PASSWORD"
      value: "RANDOM"
    image: "kvorum:1.2.3"
    imagePullPolicy: "IfNotPresent"
    lifecycle:
      preStop:
        httpGet:
          httpHeaders:
          - name: "Kvorum-Hook-Password"
            value: "RANDOM"
          path: "/deregister"
          port: 2382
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
    - containerPort: 12379
      name: "kvorum-agent"
      protocol: "TCP"
    - containerPort: 2382
      name: "kvorum-metrics"
      protocol: "TCP"
    readinessProbe:
      failureThreshold: 2147483647
      httpGet:
        path: "/livez?registered"
        port: 2382
        scheme: "HTTP"
      periodSeconds: 2
      timeoutSeconds: 3
    resources:
      limits:
        memory: "1Gi"
      requests:
        cpu: "200m"
        memory: "1Gi"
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
    - mountPath: "/etc/kvorum-pod"
      name: "kvorum-agent-label"
      readOnly: true
  terminationGracePeriodSeconds: 20
  volumes:
  - name: "kvorum-agent-credentials"
    secret:
      defaultMode: 292
      secretName: "kvorum-agent-web"
  - emptyDir: {}
    name: "kvorum-agent-data"
  - downwardAPI:
      items:
      - fieldRef:
          apiVersion: "v1"
          fieldPath: "metadata.labels['kvorum.io/inject']"
        path: "inject"
    name: "kvorum-agent-label"
