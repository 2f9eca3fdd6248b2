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
spec:
  podSelector: {"matchLabels":{"app.kubernetes.io/instance":"shop","app.kubernetes.io/name":"etcd"}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 2380}, {port: 2379}]
      from:
        - podSelector: {"matchLabels":{"app.kubernetes.io/instance":"shop","app.kubernetes.io/name":"etcd"}}
    - ports: [{port: 2379}]
  egress:
    - {}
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
spec:
  maxUnavailable: 1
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
automountServiceAccountToken: false
---
# Source: parent/charts/etcd/templates/statefulset.yaml
apiVersion: v1
kind: Secret
metadata:
  name: "shop-etcd"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
type: Opaque
data:
  etcd-root-password: Z2l2ZW4=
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
  annotations:
    kvorum.io/empty-volume: bootstrap
data:
  ETCD_INITIAL_CLUSTER: "shop-etcd-0=http://shop-etcd-0.shop-etcd-headless.demo.svc.cluster.local:2380,shop-etcd-1=http://shop-etcd-1.shop-etcd-headless.demo.svc.cluster.local:2380,shop-etcd-2=http://shop-etcd-2.shop-etcd-headless.demo.svc.cluster.local:2380"
  ETCD_INITIAL_CLUSTER_WAIT_FOR_ALL: "true"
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
spec:
  type: ClusterIP
  clusterIP: None
  # The members must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: "etcd"
    app.kubernetes.io/instance: "shop"
  ports:
    - name: client
      port: 2379
      targetPort: client
    - name: peer
      port: 2380
      targetPort: peer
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
spec:
  type: ClusterIP
  sessionAffinity: "None"
  selector:
    app.kubernetes.io/name: "etcd"
    app.kubernetes.io/instance: "shop"
  ports:
    - name: client
      port: 2379
      targetPort: client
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
      annotations:
        kvorum.io/secrets-checksum: 3ebe
    spec:
      serviceAccountName: "shop-etcd"
      automountServiceAccountToken: false
      # A Service with the name etcd would add ETCD_* variables.
      enableServiceLinks: false
      securityContext:
        fsGroup: 1001
        fsGroupChangePolicy: Always
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: etcd
                    app.kubernetes.io/instance: shop
                    app.kubernetes.io/name: etcd
                    kvorum.io/members: "3"
                topologyKey: kubernetes.io/hostname
              weight: 100
      containers:
        - name: etcd
          image: "kvorum/kvorum:0.9.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
            runAsGroup: 1001
            runAsNonRoot: true
            runAsUser: 1001
            seccompProfile:
              type: RuntimeDefault
          env:
            - name: MY_POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: MY_POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: ETCD_ADVERTISE_CLIENT_URLS
              value: "http://$(MY_POD_NAME).shop-etcd-headless.demo.svc.cluster.local:2379,http://shop-etcd.demo.svc.cluster.local:2379"
            - name: ETCD_DATA_DIR
              value: "/bitnami/etcd/data"
            - name: ETCD_INITIAL_ADVERTISE_PEER_URLS
              value: "http://$(MY_POD_NAME).shop-etcd-headless.demo.svc.cluster.local:2380"
            - name: ETCD_INITIAL_CLUSTER_TOKEN
              value: "etcd-cluster-k8s"
            - name: ETCD_LISTEN_CLIENT_URLS
              value: "http://0.0.0.0:2379"
            - name: ETCD_LISTEN_METRICS_URLS
              value: "http://0.0.0.0:9090"
            - name: ETCD_LISTEN_PEER_URLS
              value: "http://0.0.0.0:2380"
            - name: ETCD_LOG_LEVEL
              value: "info"
            - name: ETCD_NAME
              value: "$(MY_POD_NAME)"
            - name: KVORUM_AUTH_ROOT_PASSWORD_FILE
              value: "/opt/bitnami/etcd/secrets/etcd-root-password"
          envFrom:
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
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests: {cpu: 100m, memory: 256Mi}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: data, mountPath: /bitnami/etcd}
            - {name: empty-dir, mountPath: /tmp}
            - {name: etcd-secrets, mountPath: /opt/bitnami/etcd/secrets, readOnly: true}
      volumes:
        - {name: empty-dir, emptyDir: {}}
        - name: etcd-secrets
          secret: {secretName: "shop-etcd"}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests: {storage: "8Gi"}
---
# Source: parent/charts/etcd/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "shop-etcd-founded"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "1000"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: "shop-etcd-founded"
      app.kubernetes.io/instance: "shop"
  policyTypes: [Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
---
# Source: parent/charts/etcd/templates/bootstrap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: "shop-etcd-founded"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "1002"
data:
  ETCD_INITIAL_CLUSTER_STATE: existing
---
# Source: parent/charts/etcd/templates/bootstrap.yaml
apiVersion: v1
kind: Service
metadata:
  name: "shop-etcd-founded"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "1000"
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: "etcd"
    app.kubernetes.io/instance: "shop"
    app.kubernetes.io/component: etcd
    kvorum.io/members: "3"
---
# Source: parent/charts/etcd/templates/bootstrap.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: "shop-etcd-founded"
  namespace: "demo"
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    helm.sh/chart: kvorum-store-0.9.0
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "1001"
spec:
  activeDeadlineSeconds: 3600
  # Helm leaves the Job behind if it times out.
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      # A service mesh's proxy would keep the Job from completing.
      labels:
        app.kubernetes.io/instance: shop
        app.kubernetes.io/name: shop-etcd-founded
        sidecar.istio.io/inject: "false"
      annotations: {linkerd.io/inject: disabled}
    spec:
      restartPolicy: OnFailure
      serviceAccountName: "shop-etcd"
      automountServiceAccountToken: false
      # A Service with the name etcd would add ETCD_* variables.
      enableServiceLinks: false
      securityContext:
        fsGroup: 1001
        fsGroupChangePolicy: Always
      containers:
        - name: wait
          image: "kvorum/kvorum:0.9.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
            runAsGroup: 1001
            runAsNonRoot: true
            runAsUser: 1001
            seccompProfile:
              type: RuntimeDefault
          args: [await-name, "shop-etcd-founded.demo.svc.cluster.local."]
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {cpu: 500m, memory: 256Mi}
