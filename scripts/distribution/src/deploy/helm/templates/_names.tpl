{{/* The name of the brokers' objects, and the beginning of all other names. */}}
{{- define "keelmq.name" -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" .Release.Name) -}}
{{- fail (printf "the release name must begin with a letter, and have at most 40 letters, digits and hyphens, but it is %q" .Release.Name) -}}
{{- end -}}
{{ .Release.Name }}
{{- end }}

{{/* The labels of an object. It takes `root`, the chart's context, and `component`. */}}
{{- define "keelmq.labels" -}}
app.kubernetes.io/name: keelmq
app.kubernetes.io/instance: {{ include "keelmq.name" .root }}
app.kubernetes.io/component: {{ .component }}
app.kubernetes.io/version: {{ quote .root.Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
helm.sh/chart: keelmq-{{ .root.Chart.Version }}
{{- with .root.Values.labels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The beginning of an object's metadata, up to its labels. It takes a list of the name and the dictionary of "keelmq.labels". */}}
{{- define "keelmq.metadata" -}}
metadata:
  name: {{ first . }}
  labels: {{- include "keelmq.labels" (last .) | nindent 4 }}
{{- end }}

{{/* The addresses of all name servers, for pods in the same namespace. */}}
{{- define "keelmq.nameServers" -}}
{{- $service := printf "%s-ns" (include "keelmq.name" .) -}}
{{- range $i := until (int .Values.nameServer.replicas) }}{{ if $i }},{{ end }}{{ $service }}-{{ $i }}.{{ $service }}:9876{{ end -}}
{{- end }}

{{/* The brokers of a broker group, as N1,N2,N3. It takes `root` and the group's `number`. The groups take the brokers in turn. */}}
{{- define "keelmq.members" -}}
{{- $replicas := int .root.Values.broker.replicas -}}
{{- $size := ternary 1 (ternary 5 3 (eq $replicas 5)) (lt $replicas 3) -}}
{{- range $i := until $size }}{{ if $i }},{{ end }}{{ include "keelmq.name" $.root }}-{{ mod (add (mul $.number $size) $i) $replicas }}{{ end -}}
{{- end }}

{{/* The certificates of all servers, in YAML. They always have the stable address, so that it can be switched on later. */}}
{{- define "keelmq.certificates" -}}
{{- $name := include "keelmq.name" . -}}
{{- $outside := ternary .Values.outside.host "" .Values.outside.enabled -}}
{{- $isAddress := regexMatch "^[0-9.]+$" $outside -}}
certificates:
{{- range $role, $set := dict "broker" $name "nameserver" (printf "%s-ns" $name) }}
{{- $isBroker := eq $role "broker" }}
{{- range $i := until (int (ternary $.Values.broker $.Values.nameServer $isBroker).replicas) }}
{{- $pod := printf "%s-%d" $set $i }}
{{- $services := ternary (list $pod (printf "%s-remoting" $name)) (list (printf "%s-clients" $name)) $isBroker }}
  - pod: {{ $pod }}
    uri: keelmq://{{ $.Values.tls.cluster }}/{{ $role }}/{{ $pod }}
    ipAddresses: {{ toJson (ternary (list $outside) list $isAddress) }}
    dnsNames:
    {{- range concat (list (printf "%s.%s" $pod $set) (printf "%s-stable" $name)) $services }}
      - {{ . }}
      - {{ . }}.{{ $.Release.Namespace }}.svc
      - {{ . }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
    {{- end }}
    {{- if and $outside (not $isAddress) }}
      - {{ $outside }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
