{{- $name := printf "%s-ns" (include "keelmq.name" .) }}
{{- $pods := dict "root" . "app" $name "own" .Values.nameServer }}
{{- $settings := list "listen=0.0.0.0:9876" "ops.listen=0.0.0.0:9877" "sdk.resolve.names=always" -}}
apiVersion: v1
kind: Service
metadata: { name: {{ $name }} }
spec:
  clusterIP: None
  # Nodes have to find each other to become ready.
  publishNotReadyAddresses: true
  selector: { app: {{ $name }} }
  ports: [{ name: grpc, port: 9876 }, { name: ops, port: 9877 }]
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
  replicas: {{ .Values.nameServer.replicas }}
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    metadata: { labels: { app: {{ $name }} } }
    spec:
      terminationGracePeriodSeconds: 90
      {{- include "keelmq.placement" $pods | trim | nindent 6 }}
      {{- include "keelmq.files" $pods | nindent 6 }}
      containers:
        - name: keelmq
          ports: [{ name: ops, containerPort: 9877 }]
          {{- include "keelmq.container" $pods | nindent 10 }}
          {{- if .Values.tls.enabled }}
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          {{- end }}
          args:
            - nameserver
            {{- include "keelmq.settings" (set $pods "settings" $settings) | trim | nindent 12 }}
