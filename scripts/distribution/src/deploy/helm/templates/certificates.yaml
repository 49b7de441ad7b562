{{- if and .Values.tls.issuer.name (not .Values.tls.enabled) }}
{{- fail "tls.issuer.name is set, but TLS is off: set tls.enabled=true, or remove the issuer" }}
{{- end }}
{{- if .Values.tls.issuer.name }}
{{- range (include "keelmq.certificates" . | fromYaml).certificates }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: {{ .pod }} }
spec:
  secretName: {{ .pod }}-tls
  issuerRef: {{ toJson $.Values.tls.issuer }}
  commonName: {{ .pod }}
  dnsNames: {{- toYaml .dnsNames | nindent 4 }}
  uris: [{{ quote .uri }}]
  usages: [digital signature, key encipherment, server auth, client auth]
{{- end }}
{{- end }}
