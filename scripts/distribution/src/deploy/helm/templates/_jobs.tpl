{{/*
The spec of a Job that runs a script of the folder `files`. It takes the dictionary of _pods.tpl, whose component names the script, and:
  env      a dictionary with the script's variables
  folders  a dictionary from paths to the sources of their volumes
*/}}
{{- define "keelmq.job" -}}
{{- $values := .root.Values -}}
backoffLimit: 4
activeDeadlineSeconds: 172800
template:
  {{- include "keelmq.podMetadata" . | nindent 2 }}
  spec:
    restartPolicy: Never
    # A shell ignores SIGTERM as the first process, and each script can begin again.
    terminationGracePeriodSeconds: 1
    {{- include "keelmq.pod" . | nindent 4 }}
    volumes:
      - { name: tmp, emptyDir: {} }
      {{- if $values.users.enabled }}
      {{- include "keelmq.users" (dict "root" .root "files" (list "cluster.secret")) | nindent 6 }}
      {{- end }}
      {{- if $values.tls.enabled }}
      {{- include "keelmq.authority" . | nindent 6 }}
      {{- end }}
      {{- range $path, $source := .folders }}
      - {{ toJson (merge (dict "name" (base $path)) $source) }}
      {{- end }}
      {{- include "keelmq.more" .own.volumes | trim | nindent 6 }}
    containers:
      - name: {{ .component }}
        {{- include "keelmq.container" . | nindent 8 }}
        {{- with .own.resources }}
        resources: {{- toYaml . | nindent 10 }}
        {{- end }}
        volumeMounts:
          {{- include "keelmq.mounts" . | nindent 10 }}
          {{- range $path, $source := .folders }}
          - { name: {{ base $path }}, mountPath: {{ $path }} }
          {{- end }}
        env:
          - { name: RELEASE, value: {{ include "keelmq.name" .root | quote }} }
          - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
          {{- range $key, $value := .env }}
          - { name: {{ $key }}, value: {{ quote $value }} }
          {{- end }}
          {{- include "keelmq.client" . | nindent 10 }}
          {{- include "keelmq.more" .own.env | trim | nindent 10 }}
        command:
          - bash
          - -c
          - |
            {{- .root.Files.Get (printf "files/%s.sh" .component) | trim | nindent 12 }}
{{- end }}
