{{- $release := include "keelmq.name" . }}
{{- $name := printf "%s-setup" $release }}
{{- $pods := list }}
{{- $claims := list }}
{{- range until (int .Values.broker.replicas) }}
{{- $pods = append $pods (printf "%s-%d" $release .) }}
{{- $claims = append $claims (printf "data-%s-%d" $release .) }}
{{- end }}
{{- range until (int .Values.nameServer.replicas) }}
{{- $pods = append $pods (printf "%s-ns-%d" $release .) }}
{{- end }}
{{- $added := list }}
{{- range $i, $group := .Values.broker.groups }}
{{- $added = append $added (printf "%s=%s" $group (include "keelmq.members" (dict "root" $ "number" (add1 $i)))) }}
{{- end }}
{{- $env := dict
  "MEMBERS" (include "keelmq.members" (dict "root" . "number" 0))
  "ADDED" (join " " $added)
  "RESTORED" (not (empty .Values.restore.claim)) }}
{{- $folders := dict }}
{{- if .Values.definitions }}
{{- $_ := set $folders "/run/keelmq/definitions" (dict "configMap" (dict "name" $name)) }}
{{- end }}
{{- with .Values.users.applications }}
{{- if not $.Values.users.enabled }}
{{- fail "users.applications is set, but users are off: set users.enabled=true, or remove it" }}
{{- end }}
{{- $_ := set $folders "/run/keelmq/applications" (dict "secret" (dict "secretName" .)) }}
{{- end }}
{{- $job := dict "root" . "component" "setup" "app" $name "own" .Values.jobs "account" $name "env" $env "folders" $folders -}}
apiVersion: v1
kind: ServiceAccount
{{ include "keelmq.metadata" (list $name $job) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "keelmq.metadata" (list $name $job) }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $release }}, {{ $release }}-ns], verbs: [get] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ $release }}-cluster], verbs: [get, patch] }
  - { apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: [{{ join ", " $claims }}], verbs: [get] }
  - { apiGroups: [""], resources: [pods], resourceNames: [{{ join ", " $pods }}], verbs: [get, delete] }
  - { apiGroups: [""], resources: [pods/eviction], resourceNames: [{{ join ", " $pods }}], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "keelmq.metadata" (list $name $job) }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects: [{ kind: ServiceAccount, name: {{ $name }} }]
{{- with .Values.definitions }}
---
apiVersion: v1
kind: ConfigMap
{{ include "keelmq.metadata" (list $name $job) }}
data:
  definitions.jsonl: |
    {{- range . }}
    {{ toJson . }}
    {{- end }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
{{ include "keelmq.metadata" (list $name $job) }}
  annotations: { helm.sh/hook: "post-install,post-upgrade,post-rollback", argocd.argoproj.io/hook: Sync }
spec:
  ttlSecondsAfterFinished: {{ int .Values.jobs.keepSeconds }}
  {{- include "keelmq.job" $job | nindent 2 }}
