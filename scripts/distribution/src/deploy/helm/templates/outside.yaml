{{- with .Values.outside }}
{{- if .enabled }}
{{- if not .host }}
{{- fail "outside.enabled needs outside.host: the name or IP address by which applications outside reach this Service" }}
{{- end }}
{{- $name := include "keelmq.name" $ -}}
apiVersion: v1
kind: Service
{{ include "keelmq.metadata" (list (printf "%s-outside" $name) (dict "root" $ "component" "outside")) }}
  {{- with .annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .type }}
  {{- with .sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  # Each port leads to the pods that have a port of its name.
  selector: { app.kubernetes.io/name: keelmq, app.kubernetes.io/instance: {{ $name }} }
  ports:
    {{- range $target, $port := dict "outer-ns" (int .nameServerPort) "outer" (int .brokerPort) "outer-vip" (sub .brokerPort 2) }}
    - { name: {{ $target }}, targetPort: {{ $target }}, port: {{ $port }}{{ if eq $.Values.outside.type "NodePort" }}, nodePort: {{ $port }}{{ end }} }
    {{- end }}
{{- end }}
{{- end }}
