{{- $name := include "keelmq.name" . }}
{{- $pods := dict "root" . "app" $name "own" .Values.broker }}
{{- $stable := ternary "client.stable.address=%s-stable" "remoting.address=%s-remoting" .Values.stableAddress.enabled }}
{{- $settings := list
  "node=$(POD)"
  (printf "memory=%s" .Values.broker.memory)
  "sdk.resolve.names=always"
  (printf "%s.$(NAMESPACE).svc:8081" (printf $stable $name))
  "remoting.vip.port=on"
  "name.servers=$(KEELMQ_ENDPOINTS)"
  "client.listen=0.0.0.0:8081"
  "client.advertised=$(HOST):8081"
  "raft.listen=0.0.0.0:10911"
  "raft.advertised=$(HOST):10911"
  "ops.listen=0.0.0.0:8091"
  "ops.advertised=$(HOST):8091" -}}
apiVersion: v1
kind: Service
metadata: { name: {{ $name }} }
spec:
  clusterIP: None
  # Nodes have to find each other to become ready.
  publishNotReadyAddresses: true
  selector: { app: {{ $name }} }
  ports: [{ name: grpc, port: 8081 }, { name: ops, port: 8091 }]
---
# One address for Remoting clients, which leads to any ready broker.
apiVersion: v1
kind: Service
metadata: { name: {{ $name }}-remoting }
spec:
  selector: { app: {{ $name }} }
  ports: [{ name: remoting, port: 8081 }, { name: remoting-vip, port: 8079 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: {{ $name }} }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: {{ $name }} } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: {{ $name }} }
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.broker.replicas }}
  podManagementPolicy: Parallel
  # A pod returns with another IP address. The cluster's DNS may remember the old one for 30 s, and
  # SDKs ask for their routes every 30 s. Both must have happened before the next pod stops.
  minReadySeconds: 65
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    metadata: { labels: { app: {{ $name }} } }
    spec:
      # A broker serves its Remoting clients for up to 35 s, and transfers its groups, before it ends.
      terminationGracePeriodSeconds: 125
      {{- include "keelmq.placement" $pods | trim | nindent 6 }}
      {{- include "keelmq.files" $pods | nindent 6 }}
      containers:
        - name: keelmq
          ports: [{ name: ops, containerPort: 8091 }]
          {{- include "keelmq.container" $pods | nindent 10 }}
            - { name: data, mountPath: /var/lib/keelmq }
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: HOST, value: $(POD).{{ $name }}.$(NAMESPACE).svc }
            - { name: KEELMQ_ENDPOINTS, value: {{ include "keelmq.nameServers" . | quote }} }
            {{- /* The others are for the command `keelmq` in the pod. */}}
            {{- if .Values.users.enabled }}
            - { name: KEELMQ_ACCESS_KEY, value: {{ quote .Values.users.accessKey }} }
            - { name: KEELMQ_SECRET_FILE, value: /run/keelmq/users/cluster.secret }
            {{- end }}
            {{- if .Values.tls.enabled }}
            - { name: KEELMQ_TLS_CA, value: /run/keelmq/tls/$(POD)/ca.crt }
            {{- end }}
          args:
            - broker
            {{- include "keelmq.settings" (set $pods "settings" $settings) | trim | nindent 12 }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.broker.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.broker.storage.size }} } }
---
# Raft traffic is not authenticated without tls.members=require.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: {{ $name }} }
spec:
  podSelector: { matchLabels: { app: {{ $name }} } }
  ingress:
    - ports: [{ port: 8079 }, { port: 8081 }, { port: 8091 }]
    - from: [{ podSelector: { matchLabels: { app: {{ $name }} } } }]
