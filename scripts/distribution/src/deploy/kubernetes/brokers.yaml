# Generated from the chart in deploy/helm. See docs/kubernetes.md.
---
# Raft traffic is not authenticated without tls.members=require.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: keelmq }
spec:
  podSelector: { matchLabels: { app: keelmq } }
  ingress:
    - ports: [{ port: 8079 }, { port: 8081 }, { port: 8091 }]
    - from: [{ podSelector: { matchLabels: { app: keelmq } } }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: keelmq }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: keelmq } }
---
apiVersion: v1
kind: Service
metadata: { name: keelmq }
spec:
  clusterIP: None
  # Nodes have to find each other to become ready.
  publishNotReadyAddresses: true
  selector: { app: keelmq }
  ports: [{ name: grpc, port: 8081 }, { name: ops, port: 8091 }]
---
# One address for Remoting clients, which leads to any ready broker.
apiVersion: v1
kind: Service
metadata: { name: keelmq-remoting }
spec:
  selector: { app: keelmq }
  ports: [{ name: remoting, port: 8081 }, { name: remoting-vip, port: 8079 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: keelmq }
spec:
  serviceName: keelmq
  replicas: 3
  podManagementPolicy: Parallel
  # A pod returns with another IP address. The cluster's DNS may remember the old one for 30 s, and
  # SDKs ask for their routes every 30 s. Both must have happened before the next pod stops.
  minReadySeconds: 65
  selector: { matchLabels: { app: keelmq } }
  template:
    metadata: { labels: { app: keelmq } }
    spec:
      # A broker serves its Remoting clients for up to 35 s, and transfers its groups, before it ends.
      terminationGracePeriodSeconds: 125
      # Each on a machine of its own, also while one is drained: the pod then waits for a free one.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { app: keelmq } }
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      volumes:
        - { name: tmp, emptyDir: {} }
      containers:
        - name: keelmq
          ports: [{ name: ops, containerPort: 8091 }]
          image: keelmq
          imagePullPolicy: IfNotPresent
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          # With ops.tls=on, each httpGet needs `scheme: HTTPS`.
          startupProbe: { httpGet: { path: /health, port: ops }, periodSeconds: 2, failureThreshold: 300 }
          livenessProbe: { httpGet: { path: /health, port: ops }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /ready, port: ops }, periodSeconds: 2, timeoutSeconds: 2 }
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
            - remoting.vip.port=on
            - name.servers=$(KEELMQ_ENDPOINTS)
            - client.listen=0.0.0.0:8081
            - client.advertised=$(HOST):8081
            - raft.listen=0.0.0.0:10911
            - raft.advertised=$(HOST):10911
            - ops.listen=0.0.0.0:8091
            - ops.advertised=$(HOST):8091
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 100Gi } }
