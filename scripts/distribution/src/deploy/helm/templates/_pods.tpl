{{/*
Parts that the pods share. Each takes a dictionary:
  root  the chart's context
  app   the label of the pods, which is also the name of their StatefulSet or Deployment
  own   their part of the values, such as .Values.broker
*/}}

{{/* Where the pods run. With `avoid`, they prefer machines without the pods of that app. */}}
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
{{- with .own.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .own.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- with $values.imagePullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
automountServiceAccountToken: false
enableServiceLinks: false
{{- end }}

{{/* The account and the volumes of a broker or name server. */}}
{{- define "keelmq.files" -}}
securityContext:
  runAsNonRoot: true
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
volumes:
  - { name: tmp, emptyDir: {} }
  {{- if .root.Values.users.enabled }}
  - name: users
    secret:
      secretName: {{ quote .root.Values.users.secret }}
      # 0440: other accounts must not read secrets.
      defaultMode: 288
      items: [{ key: users, path: users }, { key: users.key, path: users.key }, { key: cluster.secret, path: cluster.secret }]
  {{- end }}
  {{- if .root.Values.tls.enabled }}
  # The pods share this template, so each has a folder with its name. A subPath would hide renewed files.
  - name: tls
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
{{- end }}

{{/* The container of a broker or name server, up to its list of mounts. */}}
{{- define "keelmq.container" -}}
{{- $values := .root.Values -}}
{{- $get := ternary "port: ops, scheme: HTTPS" "port: ops" $values.tls.enabled -}}
image: {{ $values.image | default (printf "keelmq:%s" .root.Chart.AppVersion) | toYaml }}
imagePullPolicy: {{ $values.imagePullPolicy }}
securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
{{- if not $values.tls.enabled }}
# With ops.tls=on, each httpGet needs `scheme: HTTPS`.
{{- end }}
startupProbe: { httpGet: { path: /health, {{ $get }} }, periodSeconds: 2, failureThreshold: 300 }
livenessProbe: { httpGet: { path: /health, {{ $get }} }, timeoutSeconds: 5, failureThreshold: 6 }
readinessProbe: { httpGet: { path: /ready, {{ $get }} }, periodSeconds: 2, timeoutSeconds: 2 }
{{- with .own.resources }}
resources: {{- toYaml . | nindent 2 }}
{{- end }}
volumeMounts:
  - { name: tmp, mountPath: /tmp }
  {{- if $values.users.enabled }}
  - { name: users, mountPath: /run/keelmq/users, readOnly: true }
  {{- end }}
  {{- if $values.tls.enabled }}
  - { name: tls, mountPath: /run/keelmq/tls, readOnly: true }
  {{- end }}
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
  "tls.ca=/run/keelmq/tls/$(POD)/ca.crt"
  "tls.certificate=/run/keelmq/tls/$(POD)/tls.crt"
  "tls.key=/run/keelmq/tls/$(POD)/tls.key"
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
