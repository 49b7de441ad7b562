{{/* The name of the brokers' objects, and the beginning of all other names. */}}
{{- define "keelmq.name" -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" .Release.Name) -}}
{{- fail (printf "the release name must begin with a letter, and have at most 40 letters, digits and hyphens, but it is %q" .Release.Name) -}}
{{- end -}}
{{ .Release.Name }}
{{- end }}

{{/* The addresses of all name servers, for pods in the same namespace. */}}
{{- define "keelmq.nameServers" -}}
{{- $service := printf "%s-ns" (include "keelmq.name" .) -}}
{{- range $i := until (int .Values.nameServer.replicas) }}{{ if $i }},{{ end }}{{ $service }}-{{ $i }}.{{ $service }}:9876{{ end -}}
{{- end }}

{{/* The certificates of all servers, in YAML. They always have the stable address, so that it can be switched on later. */}}
{{- define "keelmq.certificates" -}}
{{- $name := include "keelmq.name" . -}}
certificates:
{{- range $role, $set := dict "broker" $name "nameserver" (printf "%s-ns" $name) }}
{{- $isBroker := eq $role "broker" }}
{{- range $i := until (int (ternary $.Values.broker $.Values.nameServer $isBroker).replicas) }}
{{- $pod := printf "%s-%d" $set $i }}
  - pod: {{ $pod }}
    uri: keelmq://{{ $.Values.tls.cluster }}/{{ $role }}/{{ $pod }}
    dnsNames:
    {{- range compact (list (printf "%s.%s" $pod $set) (printf "%s-stable" $name) (ternary (printf "%s-remoting" $name) "" $isBroker)) }}
      - {{ . }}
      - {{ . }}.{{ $.Release.Namespace }}.svc
      - {{ . }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
