# A running etcd, with the fields of its StatefulSet that the chart reads.
global:
  cluster:
    StatefulSet:
      shop-etcd:
        spec:
          replicas: 3
          volumeClaimTemplates: [{metadata: {name: data}}]
          template:
            spec:
              containers:
                - image: bitnami/etcd:3.5.21-debian-12-r0
                  securityContext: {runAsUser: 1001}
                  env:
                    - {name: ETCD_ROOT_PASSWORD, valueFrom: {}}
                    - {name: ETCD_DATA_DIR, value: /bitnami/etcd/data}
                    - {name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379"}
                    - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "http://$(MY_POD_NAME).shop-etcd-headless.demo.svc.cluster.local:2380"}
        status: {readyReplicas: 3, updatedReplicas: 3, currentRevision: a, updateRevision: a}
