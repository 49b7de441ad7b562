{{- if .Values.backup.claim }}
{{- $name := printf "%s-backup" (include "keelmq.name" .) }}
{{- $folders := dict "/backups" (dict "persistentVolumeClaim" (dict "claimName" .Values.backup.claim)) }}
{{- $env := dict "KEEP" (int .Values.backup.keep) "HOLD" (.Values.backup.hold | default "365d") "WITH_OBJECTS" (not (empty .Values.backup.withObjects)) }}
{{- $job := dict "root" . "component" "backup" "app" $name "own" (include "keelmq.jobsWithStore" . | fromJson) "env" $env "folders" $folders -}}
apiVersion: batch/v1
kind: CronJob
{{ include "keelmq.metadata" (list $name $job) }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      {{- include "keelmq.job" $job | nindent 6 }}
{{- end }}
