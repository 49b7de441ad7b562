{{/* Parts that brokers and name servers share. They take the dictionary of _pods.tpl. */}}

{{/* A server's pod, up to the beginning of its list of containers. `volumes` adds to the usual ones. */}}
{{- define "keelmq.serverPod" -}}
{{- $values := .root.Values -}}
{{ include "keelmq.pod" . }}
{{- include "keelmq.placement" . }}
volumes:
  - { name: tmp, emptyDir: {} }
  {{- if $values.users.enabled }}
  {{- include "keelmq.users" (dict "root" .root "files" (list "users" "users.key" "cluster.secret")) | nindent 2 }}
  {{- end }}
  {{- if $values.tls.enabled }}
  - { name: tls, emptyDir: { medium: Memory } }
  # The pods of a StatefulSet have the same volumes, and a subPath would hide renewed files. So a container without ports copies
  # this pod's files, and the server sees no others.
  - name: all-tls
    projected:
      defaultMode: 288
      sources:
        {{- range $i := until (int .own.replicas) }}
        {{- $pod := printf "%s-%d" $.app $i }}
        - secret:
            name: {{ $pod }}-tls
            items:
              {{- range list "tls.crt" "tls.key" "ca.crt" }}
              - { key: {{ . }}, path: {{ $pod }}/{{ . }} }
              {{- end }}
        {{- end }}
  {{- end }}
  {{- range .volumes }}
  - {{ toJson . }}
  {{- end }}
  {{- include "keelmq.more" .own.volumes | trim | nindent 2 }}
{{- if $values.tls.enabled }}
initContainers:
  - name: first-certificate
    {{- include "keelmq.ownCertificate" . | nindent 4 }}
{{- end }}
containers:
{{- end }}

{{/* The container that follows a server's. */}}
{{- define "keelmq.renewals" -}}
{{- if .root.Values.tls.enabled -}}
- name: next-certificates
  {{- include "keelmq.ownCertificate" . | nindent 2 }}
  args: [bash, watch]
{{- end }}
{{- end }}

{{- define "keelmq.ownCertificate" -}}
{{ include "keelmq.container" . }}
command: [bash, -c, {{ .root.Files.Get "files/own-certificate.sh" | toJson }}]
env: [{ name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }]
resources: { limits: { cpu: 100m, memory: 32Mi }, requests: { cpu: 1m } }
volumeMounts: [{ name: all-tls, mountPath: /run/keelmq/all, readOnly: true }, { name: tls, mountPath: /run/keelmq/tls }]
{{- end }}

{{/* A server's container, up to its list of mounts. */}}
{{- define "keelmq.server" -}}
{{- $values := .root.Values -}}
{{- $get := ternary "port: ops, scheme: HTTPS" "port: ops" $values.tls.enabled -}}
{{ include "keelmq.container" . }}
{{- if not $values.tls.enabled }}
# With ops.tls=on, each httpGet needs `scheme: HTTPS`.
{{- end }}
startupProbe: { httpGet: { path: /health, {{ $get }} }, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 300 }
livenessProbe: { httpGet: { path: /health, {{ $get }} }, timeoutSeconds: 5, failureThreshold: 6 }
# A pod returns with another IP address. The other servers must know it before an update or a drain stops the next pod.
readinessProbe: { httpGet: { path: /ready, {{ $get }} }, initialDelaySeconds: {{ int $values.dnsCacheSeconds }}, periodSeconds: 2, timeoutSeconds: 2 }
{{- with .own.resources }}
resources: {{- toYaml . | nindent 2 }}
{{- end }}
volumeMounts:
  {{- include "keelmq.mounts" . | nindent 2 }}
{{- end }}

{{/* The settings of a broker or name server, as arguments: the list `settings`, those for users and TLS, and the user's own. */}}
{{- define "keelmq.settings" -}}
{{- $values := .root.Values -}}
{{- $own := .own.settings | default dict -}}
{{- $settings := .settings -}}
{{- if $values.users.enabled -}}
{{- $settings = concat $settings (list
  "users.file=/run/keelmq/users/users"
  "users.key.file=/run/keelmq/users/users.key"
  (printf "users.protect=%s" $values.users.protect)) -}}
{{- end -}}
{{- if $values.tls.enabled -}}
{{- $settings = concat $settings (list
  "tls.ca=/run/keelmq/tls/ca.crt"
  "tls.certificate=/run/keelmq/tls/tls.crt"
  "tls.key=/run/keelmq/tls/tls.key"
  (printf "tls.members=%s" $values.tls.members)
  (printf "tls.clients=%s" $values.tls.clients)
  "ops.tls=on") -}}
{{- end -}}
{{- range $settings -}}
{{- if not (hasKey $own (splitList "=" . | first)) }}
- {{ toYaml . }}
{{- end -}}
{{- end -}}
{{- range $key, $value := $own -}}
{{- if regexMatch `^(node|data\.dir|listen|(client|ops|raft)\.listen|raft\.advertised|ops\.tls)$` $key -}}
{{- fail (printf "remove %s from settings: the chart sets it, and its Services, probes or volumes depend on it" $key) -}}
{{- end -}}
{{- /* YAML reads on and off as booleans, and Helm would print a large number as 1e+06. */ -}}
{{- if kindIs "bool" $value -}}
{{- $value = ternary "on" "off" $value -}}
{{- else if not (kindIs "string" $value) -}}
{{- $value = int64 $value -}}
{{- end }}
- {{ printf "%s=%v" $key $value | quote }}
{{- end -}}
{{- end }}

{{/* The spec of a broker's volume claim. It takes the chart's context. */}}
{{- define "keelmq.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.broker.storage.className }}
storageClassName: {{ quote . }}
{{- end }}
resources: { requests: { storage: {{ .Values.broker.storage.size }} } }
{{- end }}
