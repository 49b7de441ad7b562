{{/* deploy/haproxy/haproxy.cfg, which has the reasons for its lines, with the names of pods in place of IP addresses. */}}
{{- define "keelmq.haproxy" -}}
{{- $name := include "keelmq.name" . -}}
{{- $domain := printf "%s.svc.%s" .Release.Namespace .Values.clusterDomain -}}
{{- $brokers := until (int .Values.broker.replicas) -}}
global
    # The default follows the limit of open files, which can be huge in a container.
    maxconn {{ int .Values.stableAddress.maxConnections }}
    # Clients never close their connections by themselves.
    hard-stop-after 5s

# A pod returns with another IP address. While the DNS fails, the last addresses stay.
resolvers cluster
    parse-resolv-conf
    hold timeout 1d
    hold refused 1d
    hold other 1d

defaults
    mode tcp
    option nolinger
    timeout client-fin 1s
    option tcpka
    timeout client 1h
    timeout server 1h
    timeout connect 1s
    retries 4
    option redispatch 1
    timeout check 1s
    default-server inter 500ms fastinter 250ms fall 3 rise 2 on-marked-down shutdown-sessions
    default-server resolvers cluster init-addr libc,none
    {{- if .Values.tls.enabled }}
    # The interval also limits the handshake of a check.
    default-server inter 1s check-ssl ca-file /run/keelmq/tls/ca.crt
    {{- end }}

listen brokers
    bind :8081,:8079
    balance roundrobin
    option httpchk GET /ready?for=clients
    http-check disable-on-404
    acl one_leader nbsrv(leaders) eq 1
    {{- range $brokers }}
    use-server {{ $name }}-{{ . }} if one_leader { srv_is_up(leaders/{{ $name }}-{{ . }}) }
    {{- end }}
    {{- range $brokers }}
    server {{ $name }}-{{ . }} {{ $name }}-{{ . }}.{{ $name }}.{{ $domain }}:8081 check port 8091
    {{- end }}

backend leaders
    option httpchk GET /ready?for=leader
    default-server fall 1 rise 1
    {{- range $brokers }}
    server {{ $name }}-{{ . }} {{ $name }}-{{ . }}.{{ $name }}.{{ $domain }}:8081 check port 8091
    {{- end }}

listen name-servers
    bind :9876
    balance roundrobin
    option httpchk GET /ready
    {{- range until (int .Values.nameServer.replicas) }}
    server {{ $name }}-ns-{{ . }} {{ $name }}-ns-{{ . }}.{{ $name }}-ns.{{ $domain }}:9876 check port 9877
    {{- end }}

frontend probes
    mode http
    bind :8404
    monitor-uri /health
{{- end }}
