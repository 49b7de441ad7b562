{{- if and .Values.tls.issuer.name (not .Values.tls.enabled) }}
{{- fail "tls.issuer.name is set, but TLS is off: set tls.enabled=true, or remove the issuer" }}
{{- end }}
{{- if .Values.tls.issuer.name }}
{{- range (include "keelmq.certificates" . | fromYaml).certificates }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "keelmq.metadata" (list .pod (dict "root" $ "component" "certificate")) }}
spec:
  secretName: {{ .pod }}-tls
  issuerRef: {{ toJson $.Values.tls.issuer }}
  commonName: {{ .pod }}
  dnsNames: {{- toYaml .dnsNames | nindent 4 }}
  {{- with .ipAddresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  uris: [{{ quote .uri }}]
  usages: [digital signature, key encipherment, server auth, client auth]
{{- end }}
{{- else if .Values.tls.enabled }}
# Create these Secrets, each with tls.crt, tls.key and ca.crt. A certificate must be valid for servers and for clients, and have these
# subject alternative names:
{{- range (include "keelmq.certificates" . | fromYaml).certificates }}
#   {{ .pod }}-tls URI:{{ .uri }},DNS:{{ join ",DNS:" .dnsNames }}{{ range .ipAddresses }},IP:{{ . }}{{ end }}
{{- end }}
{{- end }}
