{{/* The settings with which a pod reaches the archive's store, as a list in JSON. It takes the chart's context. */}}
{{- define "keelmq.store" -}}
{{- $settings := list -}}
{{- with .Values.archive -}}
{{- if .url -}}
{{- $settings = list (print "archive.url=" .url) -}}
{{- end -}}
{{- if hasPrefix "s3://" .url -}}
{{- $settings = concat $settings (list
  (print "archive.s3.endpoint=" (required "an archive on S3 needs archive.endpoint" .endpoint))
  (print "archive.s3.region=" .region)
  (print "archive.s3.style=" .style)) -}}
{{- if .role -}}
{{- $settings = append $settings (print "archive.s3.role=" .role) -}}
{{- else if .secret -}}
{{- $settings = append $settings "archive.s3.credentials=/run/keelmq/archive/credentials" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $settings -}}
{{- end }}

{{/* The volume with the store's credentials and its mount, as JSON with the lists `volumes` and `volumeMounts`. It takes the chart's context. */}}
{{- define "keelmq.storeCredentials" -}}
{{- $parts := dict "volumes" list "volumeMounts" list -}}
{{- with .Values.archive -}}
{{- if and (hasPrefix "s3://" .url) .secret (not .role) -}}
{{- $items := list (dict "key" "credentials" "path" "credentials") -}}
{{- $_ := set $parts "volumes" (list (dict "name" "archive" "secret" (dict "secretName" .secret "defaultMode" 288 "items" $items))) -}}
{{- $_ := set $parts "volumeMounts" (list (dict "name" "archive" "mountPath" "/run/keelmq/archive" "readOnly" true)) -}}
{{- end -}}
{{- end -}}
{{- toJson $parts -}}
{{- end }}

{{/*
The values `jobs` as JSON, for a Job that reaches the store as the brokers do. It takes the chart's context.
The variable STORE has the options of `keelmq backup`, one on each line. The Job also gets the brokers' variables AWS_*, their volumes
with the folder or the credentials, and the service account of their role, unless it has its own.
*/}}
{{- define "keelmq.jobsWithStore" -}}
{{- $broker := .Values.broker -}}
{{- $own := deepCopy .Values.jobs -}}
{{- $settings := dict -}}
{{- range include "keelmq.store" . | fromJsonArray -}}
{{- $setting := splitn "=" 2 . -}}
{{- $_ := set $settings $setting._0 $setting._1 -}}
{{- end -}}
{{- range $key, $value := $broker.settings -}}
{{- if regexMatch `^archive\.(url|s3\..*)$` $key -}}
{{- $_ := set $settings $key (toString $value) -}}
{{- end -}}
{{- end -}}
{{- $options := list -}}
{{- range $key, $value := $settings -}}
{{- $options = append $options (printf "--store=%s=%s" $key $value) -}}
{{- end -}}
{{- $credentials := include "keelmq.storeCredentials" . | fromJson -}}
{{- $volumes := concat ($own.volumes | default list) $credentials.volumes -}}
{{- $mounts := concat ($own.volumeMounts | default list) $credentials.volumeMounts -}}
{{- $env := prepend ($own.env | default list) (dict "name" "STORE" "value" (join "\n" $options)) -}}
{{- $taken := dict -}}
{{- range $volumes }}{{ $_ := set $taken (print "volume " .name) true }}{{ end -}}
{{- range $mounts }}{{ $_ := set $taken (print "path " .mountPath) true }}{{ end -}}
{{- range $env }}{{ $_ := set $taken (print "variable " .name) true }}{{ end -}}
{{- $folder := print (get $settings "archive.url" | trimPrefix "file://") "/" -}}
{{- range $mount := $broker.volumeMounts -}}
{{- $path := print (trimSuffix "/" .mountPath) "/" -}}
{{- $isUsed := or (hasPrefix $path $folder) (hasPrefix $path (print (get $settings "archive.s3.credentials") "/")) -}}
{{- if and $isUsed (not (hasKey $taken (print "path " .mountPath))) -}}
{{- $mounts = append $mounts $mount -}}
{{- range $broker.volumes -}}
{{- if and (eq .name $mount.name) (not (hasKey $taken (print "volume " .name))) -}}
{{- $volumes = append $volumes . -}}
{{- $_ := set $taken (print "volume " .name) true -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $broker.env -}}
{{- if and $settings (hasPrefix "AWS_" .name) (not (hasKey $taken (print "variable " .name))) -}}
{{- $env = append $env . -}}
{{- end -}}
{{- end -}}
{{- if and (get $settings "archive.s3.role") (not $own.serviceAccountName) -}}
{{- $_ := set $own "serviceAccountName" $broker.serviceAccountName -}}
{{- end -}}
{{- $_ := set $own "volumes" $volumes -}}
{{- $_ := set $own "volumeMounts" $mounts -}}
{{- $_ := set $own "env" $env -}}
{{- toJson $own -}}
{{- end }}
