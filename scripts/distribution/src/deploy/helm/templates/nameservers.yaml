{{- $release := include "keelmq.name" . }}
{{- $name := printf "%s-ns" $release }}
{{- $pods := dict "root" . "component" "name-server" "app" $name "own" .Values.nameServer }}
{{- $settings := list "listen=0.0.0.0:9876" "ops.listen=0.0.0.0:9877" "sdk.resolve.names=always" }}
{{- if .Values.outside.enabled }}
{{- $settings = append $settings "outer.listen=0.0.0.0:9886" }}
{{- end -}}
# The address of the applications. Several clients accept only one name, or resolve a list of names only once.
apiVersion: v1
kind: Service
{{ include "keelmq.metadata" (list (printf "%s-clients" $release) $pods) }}
spec:
  selector: { app: {{ $release }}-{{ ternary "stable" "ns" .Values.stableAddress.enabled }} }
  ports: [{ name: name-servers, port: 9876 }]
---
apiVersion: v1
kind: Service
{{ include "keelmq.metadata" (list $name $pods) }}
spec:
  clusterIP: None
  # Nodes have to find each other to become ready.
  publishNotReadyAddresses: true
  selector: { app: {{ $name }} }
  ports: [{ name: grpc, port: 9876 }, { name: ops, port: 9877 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "keelmq.metadata" (list $name $pods) }}
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: {{ $name }} } }
---
apiVersion: apps/v1
kind: StatefulSet
{{ include "keelmq.metadata" (list $name $pods) }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.nameServer.replicas }}
  podManagementPolicy: Parallel
  # The Job {{ $release }}-setup evicts the outdated pods.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    {{- include "keelmq.podMetadata" $pods | nindent 4 }}
    spec:
      terminationGracePeriodSeconds: 90
      {{- include "keelmq.serverPod" $pods | nindent 6 }}
        - name: keelmq
          ports:
            - { name: ops, containerPort: 9877 }
            {{- if .Values.outside.enabled }}
            - { name: outer-ns, containerPort: 9886 }
            {{- end }}
          {{- include "keelmq.lateConnections" . | nindent 10 }}
          {{- include "keelmq.server" $pods | nindent 10 }}
          {{- with .Values.nameServer.env }}
          env: {{ toJson . }}
          {{- end }}
          args:
            - nameserver
            {{- include "keelmq.settings" (set $pods "settings" $settings) | trim | nindent 12 }}
        {{- include "keelmq.renewals" $pods | nindent 8 }}
