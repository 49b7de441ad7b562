{{- if .Values.monitoring.enabled }}
{{- $name := include "keelmq.name" . }}
{{- $job := printf "%s/%s" .Release.Namespace $name }}
{{- $metadata := include "keelmq.metadata" (list $name (dict "root" . "component" "monitoring")) }}
{{- with .Values.monitoring.labels }}
{{- $metadata = printf "%s%s" $metadata (toYaml . | nindent 4) }}
{{- end -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
{{ $metadata }}
spec:
  selector: { matchLabels: { app: {{ $name }} } }
  podMetricsEndpoints:
    - port: ops
      interval: {{ .Values.monitoring.interval }}
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ $job }} }
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
      {{- if .Values.tls.enabled }}
      scheme: https
      # Every broker's certificate has this name.
      tlsConfig: { serverName: {{ $name }}-remoting, ca: { secret: { name: {{ $name }}-ns-0-tls, key: ca.crt } } }
      {{- end }}
      {{- if and .Values.users.enabled (ne (get (.Values.broker.settings | default dict) "users.metrics") "open") }}
      {{- $secret := required "with users, Prometheus needs a login: set monitoring.secret" .Values.monitoring.secret }}
      basicAuth: { username: { name: {{ $secret }}, key: username }, password: { name: {{ $secret }}, key: password } }
      {{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ $metadata }}
spec:
  groups:
    {{- (.Files.Get "monitoring/alerts.yml" | replace `job="keelmq"` (printf "job=%q" $job) | fromYaml).groups | toYaml | nindent 4 }}
    - name: keelmq-pods
      rules:
        # A pod without a machine is not a target, so KeelMQBrokerDown cannot see it.
        - alert: KeelMQBrokerMissing
          expr: count(up{job="{{ $job }}"}) < {{ .Values.broker.replicas }}
          for: 5m
          labels: { severity: warning }
          annotations: { summary: "A broker of {{ $job }} has no running pod." }
---
apiVersion: v1
kind: ConfigMap
{{ include "keelmq.metadata" (list (printf "%s-dashboard" $name) (dict "root" . "component" "monitoring")) }}
    {{- toYaml .Values.monitoring.dashboardLabels | nindent 4 }}
data:
  keelmq.json: {{ .Files.Get "monitoring/dashboard.json" | toJson }}
{{- end }}
