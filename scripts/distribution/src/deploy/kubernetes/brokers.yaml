# Generated from the chart in deploy/helm. See docs/kubernetes.md.
---
# Only brokers reach the Raft port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: keelmq
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: broker
    app.kubernetes.io/version: "1.1.0"
spec:
  podSelector: { matchLabels: { app: keelmq } }
  ingress:
    - ports: [{ port: 8079 }, { port: 8081 }, { port: 8091 }]
    - from: [{ podSelector: { matchLabels: { app: keelmq } } }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: keelmq
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: broker
    app.kubernetes.io/version: "1.1.0"
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: keelmq } }
---
# The Job keelmq-setup records here that it has created the cluster, and never creates another one.
apiVersion: v1
kind: ConfigMap
metadata:
  name: keelmq-cluster
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: broker
    app.kubernetes.io/version: "1.1.0"
---
apiVersion: v1
kind: Service
metadata:
  name: keelmq
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: broker
    app.kubernetes.io/version: "1.1.0"
spec:
  clusterIP: None
  # Nodes have to find each other to become ready.
  publishNotReadyAddresses: true
  selector: { app: keelmq }
  ports: [{ name: grpc, port: 8081 }, { name: ops, port: 8091 }]
---
# The routes of gRPC SDKs have this IP address, which stays when the pod restarts.
apiVersion: v1
kind: Service
metadata:
  name: keelmq-0
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: broker
    app.kubernetes.io/version: "1.1.0"
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: keelmq-0 }
  ports: [{ name: grpc, port: 8081 }, { name: remoting-vip, port: 8079 }]
---
# The routes of gRPC SDKs have this IP address, which stays when the pod restarts.
apiVersion: v1
kind: Service
metadata:
  name: keelmq-1
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: broker
    app.kubernetes.io/version: "1.1.0"
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: keelmq-1 }
  ports: [{ name: grpc, port: 8081 }, { name: remoting-vip, port: 8079 }]
---
# The routes of gRPC SDKs have this IP address, which stays when the pod restarts.
apiVersion: v1
kind: Service
metadata:
  name: keelmq-2
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: broker
    app.kubernetes.io/version: "1.1.0"
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: keelmq-2 }
  ports: [{ name: grpc, port: 8081 }, { name: remoting-vip, port: 8079 }]
---
# One address for Remoting clients, which leads to any ready broker.
apiVersion: v1
kind: Service
metadata:
  name: keelmq-remoting
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: broker
    app.kubernetes.io/version: "1.1.0"
spec:
  selector: { app: keelmq }
  ports: [{ name: remoting, port: 8081 }, { name: remoting-vip, port: 8079 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: keelmq
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: broker
    app.kubernetes.io/version: "1.1.0"
spec:
  serviceName: keelmq
  replicas: 3
  podManagementPolicy: Parallel
  # A rolling update would ignore the disruption budget. The Job keelmq-setup evicts the outdated pods instead.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector: { matchLabels: { app: keelmq } }
  template:
    metadata:
      labels:
        app: keelmq
        app.kubernetes.io/name: keelmq
        app.kubernetes.io/instance: keelmq
        app.kubernetes.io/component: broker
        app.kubernetes.io/version: "1.1.0"
    spec:
      # A broker serves its Remoting clients for up to 35 s, and transfers its groups, before it ends.
      terminationGracePeriodSeconds: 125
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Each on a machine of its own, also while one is drained: the pod then waits for a free one.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { app: keelmq } }
      volumes:
        - { name: tmp, emptyDir: {} }
      containers:
        - name: keelmq
          ports:
            - { name: ops, containerPort: 8091 }
          image: keelmq
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          # With ops.tls=on, each httpGet needs `scheme: HTTPS`.
          startupProbe: { httpGet: { path: /health, port: ops }, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 300 }
          livenessProbe: { httpGet: { path: /health, port: ops }, timeoutSeconds: 5, failureThreshold: 6 }
          # A pod returns with another IP address. The other servers must know it before an update or a drain stops the next pod.
          readinessProbe: { httpGet: { path: /ready, port: ops }, initialDelaySeconds: 30, periodSeconds: 2, timeoutSeconds: 2 }
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            - { name: data, mountPath: /var/lib/keelmq }
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: HOST, value: $(POD).keelmq.$(NAMESPACE).svc }
            - { name: KEELMQ_ENDPOINTS, value: "keelmq-ns-0.keelmq-ns:9876,keelmq-ns-1.keelmq-ns:9876" }
          args:
            - broker
            - node=$(POD)
            - memory=1GiB
            - sdk.resolve.names=always
            - remoting.address=keelmq-remoting.$(NAMESPACE).svc:8081
            - remoting.drain.direct=on
            - remoting.vip.port=on
            - name.servers=$(KEELMQ_ENDPOINTS)
            - client.listen=0.0.0.0:8081
            - client.advertised=$(POD).$(NAMESPACE).svc:8081
            - raft.listen=0.0.0.0:10911
            - raft.advertised=$(HOST):10911
            - ops.listen=0.0.0.0:8091
            - ops.advertised=$(HOST):8091
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 100Gi } }
