{{/*
Parts that all pods share. Each takes a dictionary:
  root       the chart's context
  component  the kind of the pods, for their labels
  app        the label that selects them, which is also the name of their StatefulSet, Deployment or Job
  own        their part of the values, such as .Values.broker
*/}}

{{/* The metadata of a pod. `annotations` adds to the user's. */}}
{{- define "keelmq.podMetadata" -}}
metadata:
  labels:
    app: {{ .app }}
    {{- include "keelmq.labels" . | nindent 4 }}
    {{- with .own.podLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with merge dict (.annotations | default dict) (.own.podAnnotations | default dict) }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}

{{/* The fields of a pod that its values set. With `account`, it may call Kubernetes as that service account. `user` is its user. */}}
{{- define "keelmq.pod" -}}
{{- $security := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") -}}
{{- $user := .user | default (dict "fsGroup" 10001 "fsGroupChangePolicy" "OnRootMismatch") -}}
securityContext: {{- .own.podSecurityContext | default (merge $security $user) | toYaml | nindent 2 }}
automountServiceAccountToken: {{ not (empty .account) }}
enableServiceLinks: false
{{- with .account | default .own.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with .own.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .own.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .own.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- with .root.Values.imagePullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Spreads the pods over machines and zones. With `avoid`, they prefer machines without the pods of that app. */}}
{{- define "keelmq.placement" -}}
{{- $values := .root.Values -}}
{{- if $values.separateMachines }}
# Each on a machine of its own, also while one is drained: the pod then waits for a free one.
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector: { matchLabels: { app: {{ .app }} } }
    {{- with .avoid }}
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector: { matchLabels: { app: {{ . }} } }
    {{- end }}
{{- end }}
{{- if $values.zones.enabled }}
topologySpreadConstraints:
  - topologyKey: {{ quote $values.zones.topologyKey }}
    maxSkew: 1
    # Without it, two zones would do, and the loss of one could take the majority.
    minDomains: {{ min 3 .own.replicas }}
    whenUnsatisfiable: DoNotSchedule
    labelSelector: { matchLabels: { app: {{ .app }} } }
{{- end }}
{{- end }}

{{/* The image and the rights of a container. `image` replaces KeelMQ's. */}}
{{- define "keelmq.container" -}}
{{- $security := dict "readOnlyRootFilesystem" true "allowPrivilegeEscalation" false "capabilities" (dict "drop" (list "ALL")) -}}
image: {{ .image | default .root.Values.image | default (printf "keelmq:%s" .root.Chart.AppVersion) | toYaml }}
imagePullPolicy: {{ .root.Values.imagePullPolicy }}
securityContext: {{- .own.securityContext | default $security | toYaml | nindent 2 }}
{{- end }}

{{/* Continues a list with the user's entries, such as .own.volumes. */}}
{{- define "keelmq.more" -}}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* The environment of the command `keelmq`. */}}
{{- define "keelmq.client" -}}
{{- $values := .root.Values -}}
- { name: KEELMQ_ENDPOINTS, value: {{ include "keelmq.nameServers" .root | quote }} }
{{- if $values.users.enabled }}
- { name: KEELMQ_ACCESS_KEY, value: {{ quote $values.users.accessKey }} }
- { name: KEELMQ_SECRET_FILE, value: /run/keelmq/users/cluster.secret }
{{- end }}
{{- if $values.tls.enabled }}
- { name: KEELMQ_TLS_CA, value: /run/keelmq/tls/ca.crt }
{{- end }}
{{- end }}

{{/* A volume with only the certificate authority. */}}
{{- define "keelmq.authority" -}}
- { name: tls, secret: { secretName: {{ include "keelmq.name" .root }}-ns-0-tls, items: [{ key: ca.crt, path: ca.crt }] } }
{{- end }}

{{/* The mounts of KeelMQ's programs. */}}
{{- define "keelmq.mounts" -}}
- { name: tmp, mountPath: /tmp }
{{- if .root.Values.users.enabled }}
- { name: users, mountPath: /run/keelmq/users, readOnly: true }
{{- end }}
{{- if .root.Values.tls.enabled }}
- { name: tls, mountPath: /run/keelmq/tls, readOnly: true }
{{- end }}
{{- include "keelmq.more" .own.volumeMounts }}
{{- end }}

{{/* The volume with these `files` of the users' Secret. Other accounts must not read secrets, so their mode is 0440. */}}
{{- define "keelmq.users" -}}
- name: users
  secret:
    secretName: {{ quote .root.Values.users.secret }}
    defaultMode: 288
    items:
      {{- range .files }}
      - { key: {{ . }}, path: {{ . }} }
      {{- end }}
{{- end }}

{{/* A Service brings connections for a moment after the deletion of a pod. */}}
{{- define "keelmq.lateConnections" -}}
lifecycle: { preStop: { exec: { command: [sleep, "5"] } } }
{{- end }}
