---
# Source: parent/charts/etcd/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "shop-etcd"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
    team: shop
  annotations:
    note: common
spec:
  podSelector: {"matchLabels":{"app.kubernetes.io/instance":"shop","app.kubernetes.io/name":"etcd"}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 2380}, {port: 2379}]
      from:
        - podSelector: {"matchLabels":{"app.kubernetes.io/instance":"shop","app.kubernetes.io/name":"etcd"}}
    - ports: [{port: 2379}]
      from:
        - podSelector: {matchLabels: {"shop-etcd-client":"true"}}
        - namespaceSelector: {matchLabels: {"team":"shop"}}
          podSelector: {matchLabels: {"app":"web"}}
    - ports: [{port: 9090}]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to:
        - podSelector: {"matchLabels":{"app.kubernetes.io/instance":"shop","app.kubernetes.io/name":"etcd"}}
---
# Source: parent/charts/etcd/templates/pdb.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "shop-etcd"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
    team: shop
  annotations:
    note: common
spec:
  minAvailable: 51%
  selector:
    matchLabels:
      app.kubernetes.io/name: "etcd"
      app.kubernetes.io/instance: "shop"
      app.kubernetes.io/component: etcd
      kvorum.io/members: "3"
---
# Source: parent/charts/etcd/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "shop-etcd"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
    team: shop
  annotations:
    note: common
automountServiceAccountToken: false
---
# Source: parent/charts/etcd/templates/bootstrap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: "shop-etcd-bootstrap"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
    team: shop
  annotations:
    kvorum.io/empty-volume: bootstrap
    note: common
data:
  ETCD_INITIAL_CLUSTER: "shop-etcd-0=https://shop-etcd-0.shop-etcd-headless.demo.svc.cluster.local:2380,shop-etcd-1=https://shop-etcd-1.shop-etcd-headless.demo.svc.cluster.local:2380,shop-etcd-2=https://shop-etcd-2.shop-etcd-headless.demo.svc.cluster.local:2380"
  ETCD_INITIAL_CLUSTER_STATE: new
  ETCD_INITIAL_CLUSTER_WAIT_FOR_ALL: "true"
---
# Source: parent/charts/etcd/templates/extra.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: options
---
# Source: parent/templates/client.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: client
data:
  secret: shop-etcd
  domain: cluster.local
---
# Source: parent/charts/etcd/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: "shop-etcd-headless"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
    team: shop
  annotations:
    note: common
spec:
  type: ClusterIP
  clusterIP: None
  # The members must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: "etcd"
    app.kubernetes.io/instance: "shop"
  ports:
    - name: etcd-client-ssl
      port: 2379
      targetPort: client
    - name: peer
      port: 2380
      targetPort: peer
    - name: metrics
      port: 9090
      targetPort: metrics
---
# Source: parent/charts/etcd/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: "shop-etcd"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
    team: shop
  annotations:
    note: common
spec:
  type: LoadBalancer
  sessionAffinity: "None"
  externalTrafficPolicy: "Cluster"
  loadBalancerSourceRanges: ["192.0.2.0/24"]
  selector:
    app.kubernetes.io/name: "etcd"
    app.kubernetes.io/instance: "shop"
  ports:
    - name: etcd-client
      port: 2379
      targetPort: client
      nodePort: 32379
    - name: metrics
      port: 9090
      targetPort: metrics
---
# Source: parent/charts/etcd/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "shop-etcd"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
    team: shop
  annotations:
    note: common
spec:
  replicas: 3
  serviceName: shop-etcd-headless
  # No member is ready before a majority runs.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: "etcd"
      app.kubernetes.io/instance: "shop"
      app.kubernetes.io/component: etcd
      kvorum.io/members: "3"
  template:
    metadata:
      labels:
        app.kubernetes.io/component: etcd
        app.kubernetes.io/instance: shop
        app.kubernetes.io/name: etcd
        kvorum.io/members: "3"
        team: shop
      annotations:
        kvorum.io/secrets-checksum: "4413"
        prometheus.io/port: "9090"
        prometheus.io/scrape: "true"
    spec:
      serviceAccountName: "shop-etcd"
      automountServiceAccountToken: false
      # A Service with the name etcd would add ETCD_* variables.
      enableServiceLinks: false
      imagePullSecrets:
        - name: "global"
        - name: "own"
      securityContext:
        fsGroup: 1001
        fsGroupChangePolicy: Always
      tolerations:
        - key: dedicated
          operator: Exists
      priorityClassName:
        high
      terminationGracePeriodSeconds:
        60
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  app.kubernetes.io/component: etcd
                  app.kubernetes.io/instance: shop
                  app.kubernetes.io/name: etcd
                  kvorum.io/members: "3"
              topologyKey: kubernetes.io/hostname
      containers:
        - name: etcd
          image: "registry.example/kvorum/kvorum:0.9.0"
          imagePullPolicy: IfNotPresent
          env:
            - name: MY_POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: MY_POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: ETCD_ADVERTISE_CLIENT_URLS
              value: "https://$(MY_POD_NAME).shop-etcd-headless.demo.svc.cluster.local:2379,https://shop-etcd.demo.svc.cluster.local:2379"
            - name: ETCD_AUTH_TOKEN
              value: "jwt,priv-key=/opt/bitnami/etcd/certs/token/ec.pem,sign-method=ES256,ttl=10m"
            - name: ETCD_AUTO_COMPACTION_MODE
              value: "revision"
            - name: ETCD_AUTO_COMPACTION_RETENTION
              value: "1000000"
            - name: ETCD_CERT_FILE
              value: "/opt/bitnami/etcd/certs/client/tls.crt"
            - name: ETCD_CLIENT_CERT_AUTH
              value: "true"
            - name: ETCD_DATA_DIR
              value: "/bitnami/etcd/data"
            - name: ETCD_INITIAL_ADVERTISE_PEER_URLS
              value: "https://$(MY_POD_NAME).shop-etcd-headless.demo.svc.cluster.local:2380"
            - name: ETCD_INITIAL_CLUSTER_TOKEN
              value: "etcd-cluster-k8s"
            - name: ETCD_KEY_FILE
              value: "/opt/bitnami/etcd/certs/client/tls.key"
            - name: ETCD_LISTEN_CLIENT_URLS
              value: "https://0.0.0.0:2379"
            - name: ETCD_LISTEN_METRICS_URLS
              value: "http://0.0.0.0:9090"
            - name: ETCD_LISTEN_PEER_URLS
              value: "https://0.0.0.0:2380"
            - name: ETCD_NAME
              value: "$(MY_POD_NAME)"
            - name: ETCD_PEER_AUTO_TLS
              value: "true"
            - name: ETCD_TRUSTED_CA_FILE
              value: "/opt/bitnami/etcd/certs/client/ca.crt"
            - name: KVORUM_AUTH_ROOT_PASSWORD_FILE
              value: "/opt/bitnami/etcd/secrets/root"
            - name: ETCD_QUOTA_BACKEND_BYTES
              value: "4294967296"
            - name: ETCD_LOG_LEVEL
              value: warn
          envFrom:
            - configMapRef: {name: "options"}
            - configMapRef: {name: shop-etcd-founded, optional: true}
            - configMapRef: {name: shop-etcd-bootstrap}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 9090}
          # A member opens its ports only after it has converted etcd's data.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 1800
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            failureThreshold: 6
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            failureThreshold: 3
            periodSeconds: 20
            timeoutSeconds: 5
          resources:
            limits:
              memory: 1Gi
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: data, mountPath: /bitnami/etcd}
            - {name: empty-dir, mountPath: /tmp}
            - {name: etcd-certs-client, mountPath: /opt/bitnami/etcd/certs/client, readOnly: true}
            - {name: etcd-certs-token, mountPath: /opt/bitnami/etcd/certs/token, readOnly: true}
            - {name: etcd-secrets, mountPath: /opt/bitnami/etcd/secrets, readOnly: true}
            - mountPath: /extra
              name: extra
        - image: sidecar
          name: sidecar
      volumes:
        - {name: empty-dir, emptyDir: {}}
        - name: etcd-certs-client
          secret: {secretName: "shop-tls"}
        - name: etcd-certs-token
          secret: {secretName: "signing"}
        - name: etcd-secrets
          secret: {secretName: "passwords"}
        - emptyDir: {}
          name: extra
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          backup: daily
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests: {storage: "10Gi"}
        storageClassName: ""
---
# Source: parent/charts/etcd/templates/podmonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: "shop-etcd"
  namespace: "monitoring"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
    team: shop
  annotations:
    note: common
spec:
  namespaceSelector:
    matchNames: ["demo"]
  selector:
    matchLabels:
      app.kubernetes.io/name: "etcd"
      app.kubernetes.io/instance: "shop"
      app.kubernetes.io/component: etcd
      kvorum.io/members: "3"
  podMetricsEndpoints:
    - port: metrics
      interval:
        30s
      scrapeTimeout:
        30s
