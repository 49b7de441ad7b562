{{- if and .Values.restore.claim .Release.IsInstall }}
{{- $release := include "keelmq.name" . }}
{{- $name := printf "%s-restore" $release }}
{{- $first := printf "data-%s-0" $release }}
{{- if not (has (int .Values.broker.replicas) (list 1 3 5)) }}
{{- fail "a restore gives every broker all groups: set broker.replicas to 1, 3 or 5, and add the other brokers afterwards" }}
{{- end }}
{{- range until (int .Values.broker.replicas) }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $release .) }}
{{- fail (printf "a restore needs new volumes, but the claim data-%s-%d exists: delete it, or choose another release name" $release .) }}
{{- end }}
{{- end }}
{{- if lookup "batch/v1" "Job" .Release.Namespace (printf "%s-setup" $release) }}
{{- fail (printf "the Job of the old installation could run beside the restore: run `kubectl delete job %s-setup`" $release) }}
{{- end }}
{{- $folders := dict
  "/backups" (dict "persistentVolumeClaim" (dict "claimName" .Values.restore.claim "readOnly" true))
  "/var/lib/keelmq" (dict "persistentVolumeClaim" (dict "claimName" $first)) }}
{{- /* The new volume must be on a machine that may run a broker. */}}
{{- $own := mergeOverwrite (include "keelmq.jobsWithStore" . | fromJson) (pick .Values.broker "nodeSelector" "tolerations") }}
{{- $job := dict "root" . "component" "restore" "app" $name "own" $own "env" (dict "BACKUP" .Values.restore.backup "ALLOW_MISSING" (not (empty .Values.restore.allowMissing))) "folders" $folders -}}
# The StatefulSet adopts this claim. The backup's volume may be bound to one machine or zone, so the other brokers copy from this one.
apiVersion: v1
kind: PersistentVolumeClaim
{{ include "keelmq.metadata" (list $first $job) }}
    app: {{ $release }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-weight: "-1"
    # Without a policy, Helm would delete a claim of this name.
    helm.sh/hook-delete-policy: never
    argocd.argoproj.io/hook: Skip
spec:
  {{- include "keelmq.claim" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
{{ include "keelmq.metadata" (list $name $job) }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    argocd.argoproj.io/hook: Skip
spec:
  {{- include "keelmq.job" $job | nindent 2 }}
{{- end }}
