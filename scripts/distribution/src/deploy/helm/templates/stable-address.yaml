{{- if .Values.stableAddress.enabled }}
{{- $brokers := include "keelmq.name" . }}
{{- $name := printf "%s-stable" $brokers }}
{{- $configuration := include "keelmq.haproxy" . }}
{{- $own := .Values.stableAddress }}
{{- $pods := dict "root" . "component" "load-balancer" "app" $name "own" $own "avoid" $brokers "image" $own.image }}
{{- /* The image names its user, and runAsNonRoot needs a number. */}}
{{- $_ := set $pods "user" (dict "runAsUser" 99 "runAsGroup" 99) }}
{{- /* A new configuration restarts the pods. */}}
{{- $_ = set $pods "annotations" (dict "checksum/configuration" (sha256sum $configuration)) -}}
apiVersion: v1
kind: Service
{{ include "keelmq.metadata" (list $name $pods) }}
spec:
  selector: { app: {{ $name }} }
  ports: [{ name: brokers, port: 8081 }, { name: remoting-vip, port: 8079 }, { name: name-servers, port: 9876 }]
---
apiVersion: v1
kind: ConfigMap
{{ include "keelmq.metadata" (list $name $pods) }}
data:
  haproxy.cfg: |
    {{- $configuration | nindent 4 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "keelmq.metadata" (list $name $pods) }}
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: {{ $name }} } }
---
apiVersion: apps/v1
kind: Deployment
{{ include "keelmq.metadata" (list $name $pods) }}
spec:
  replicas: {{ .Values.stableAddress.replicas }}
  # An additional pod might find no machine or zone of its own.
  strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }
  minReadySeconds: 10
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    {{- include "keelmq.podMetadata" $pods | nindent 4 }}
    spec:
      {{- include "keelmq.pod" $pods | nindent 6 }}
      {{- include "keelmq.placement" $pods | trim | nindent 6 }}
      volumes:
        - { name: configuration, configMap: { name: {{ $name }} } }
        {{- if .Values.tls.enabled }}
        # For the checks. HAProxy does not decrypt the clients' traffic.
        {{- include "keelmq.authority" $pods | nindent 8 }}
        {{- end }}
        {{- include "keelmq.more" $own.volumes | trim | nindent 8 }}
      containers:
        - name: haproxy
          {{- include "keelmq.container" $pods | nindent 10 }}
          command: [haproxy, -W, -db, -f, /run/keelmq/haproxy/haproxy.cfg]
          ports: [{ name: probes, containerPort: 8404 }]
          livenessProbe: { httpGet: { path: /health, port: probes }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /health, port: probes }, periodSeconds: 2, timeoutSeconds: 2 }
          {{- include "keelmq.lateConnections" . | nindent 10 }}
          {{- with $own.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with $own.env }}
          env: {{ toJson . }}
          {{- end }}
          volumeMounts:
            - { name: configuration, mountPath: /run/keelmq/haproxy, readOnly: true }
            {{- if .Values.tls.enabled }}
            - { name: tls, mountPath: /run/keelmq/tls, readOnly: true }
            {{- end }}
            {{- include "keelmq.more" $own.volumeMounts | trim | nindent 12 }}
{{- end }}
