# Generated from the chart in deploy/helm. See docs/kubernetes.md.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: keelmq-ns
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: name-server
    app.kubernetes.io/version: "1.1.0"
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: keelmq-ns } }
---
# The address of the applications. Several clients accept only one name, or resolve a list of names only once.
apiVersion: v1
kind: Service
metadata:
  name: keelmq-clients
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: name-server
    app.kubernetes.io/version: "1.1.0"
spec:
  selector: { app: keelmq-ns }
  ports: [{ name: name-servers, port: 9876 }]
---
apiVersion: v1
kind: Service
metadata:
  name: keelmq-ns
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: name-server
    app.kubernetes.io/version: "1.1.0"
spec:
  clusterIP: None
  # Nodes have to find each other to become ready.
  publishNotReadyAddresses: true
  selector: { app: keelmq-ns }
  ports: [{ name: grpc, port: 9876 }, { name: ops, port: 9877 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: keelmq-ns
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: name-server
    app.kubernetes.io/version: "1.1.0"
spec:
  serviceName: keelmq-ns
  replicas: 2
  podManagementPolicy: Parallel
  # The Job keelmq-setup evicts the outdated pods.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector: { matchLabels: { app: keelmq-ns } }
  template:
    metadata:
      labels:
        app: keelmq-ns
        app.kubernetes.io/name: keelmq
        app.kubernetes.io/instance: keelmq
        app.kubernetes.io/component: name-server
        app.kubernetes.io/version: "1.1.0"
    spec:
      terminationGracePeriodSeconds: 90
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
              labelSelector: { matchLabels: { app: keelmq-ns } }
      volumes:
        - { name: tmp, emptyDir: {} }
      containers:
        - name: keelmq
          ports:
            - { name: ops, containerPort: 9877 }
          lifecycle: { preStop: { exec: { command: [sleep, "5"] } } }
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
