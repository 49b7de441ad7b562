# Generated from the chart in deploy/helm. See docs/kubernetes.md.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: keelmq-ns }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: keelmq-ns } }
---
apiVersion: v1
kind: Service
metadata: { name: keelmq-ns }
spec:
  clusterIP: None
  # Nodes have to find each other to become ready.
  publishNotReadyAddresses: true
  selector: { app: keelmq-ns }
  ports: [{ name: grpc, port: 9876 }, { name: ops, port: 9877 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: keelmq-ns }
spec:
  serviceName: keelmq-ns
  replicas: 2
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector: { matchLabels: { app: keelmq-ns } }
  template:
    metadata: { labels: { app: keelmq-ns } }
    spec:
      terminationGracePeriodSeconds: 90
      # Each on a machine of its own, also while one is drained: the pod then waits for a free one.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { app: keelmq-ns } }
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
          ports: [{ name: ops, containerPort: 9877 }]
          image: keelmq
          imagePullPolicy: IfNotPresent
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          # With ops.tls=on, each httpGet needs `scheme: HTTPS`.
          startupProbe: { httpGet: { path: /health, port: ops }, periodSeconds: 2, failureThreshold: 300 }
          livenessProbe: { httpGet: { path: /health, port: ops }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /ready, port: ops }, periodSeconds: 2, timeoutSeconds: 2 }
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
          args:
            - nameserver
            - listen=0.0.0.0:9876
            - ops.listen=0.0.0.0:9877
            - sdk.resolve.names=always
