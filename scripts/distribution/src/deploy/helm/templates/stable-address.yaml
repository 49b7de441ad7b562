{{- if .Values.stableAddress.enabled }}
{{- $brokers := include "keelmq.name" . }}
{{- $name := printf "%s-stable" $brokers }}
{{- $configuration := include "keelmq.haproxy" . -}}
apiVersion: v1
kind: Service
metadata: { name: {{ $name }} }
spec:
  selector: { app: {{ $name }} }
  ports: [{ name: brokers, port: 8081 }, { name: remoting-vip, port: 8079 }, { name: name-servers, port: 9876 }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: {{ $name }} }
data:
  haproxy.cfg: |
    {{- $configuration | nindent 4 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: {{ $name }} }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: {{ $name }} } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ $name }} }
spec:
  replicas: {{ .Values.stableAddress.replicas }}
  # An additional pod might find no machine or zone of its own.
  strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }
  minReadySeconds: 10
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    metadata:
      labels: { app: {{ $name }} }
      # A new configuration restarts the pods.
      annotations: { checksum/configuration: {{ sha256sum $configuration | quote }} }
    spec:
      {{- include "keelmq.placement" (dict "root" . "app" $name "own" .Values.stableAddress "avoid" $brokers) | trim | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        # The image names its user, and runAsNonRoot needs a number.
        runAsUser: 99
        runAsGroup: 99
        seccompProfile: { type: RuntimeDefault }
      volumes:
        - { name: configuration, configMap: { name: {{ $name }} } }
        {{- if .Values.tls.enabled }}
        # Only the authority, for the checks. HAProxy does not decrypt the clients' traffic.
        - { name: tls, secret: { secretName: {{ $brokers }}-ns-0-tls, items: [{ key: ca.crt, path: ca.crt }] } }
        {{- end }}
      containers:
        - name: haproxy
          image: {{ quote .Values.stableAddress.image }}
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          command: [haproxy, -W, -db, -f, /run/keelmq/haproxy/haproxy.cfg]
          ports: [{ name: probes, containerPort: 8404 }]
          livenessProbe: { httpGet: { path: /health, port: probes }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /health, port: probes }, periodSeconds: 2, timeoutSeconds: 2 }
          {{- with .Values.stableAddress.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - { name: configuration, mountPath: /run/keelmq/haproxy, readOnly: true }
            {{- if .Values.tls.enabled }}
            - { name: tls, mountPath: /run/keelmq/tls, readOnly: true }
            {{- end }}
{{- end }}
