{{- $name := include "keelmq.name" . }}
{{- $pods := dict "root" . "component" "broker" "app" $name "own" .Values.broker }}
{{- $stable := ternary "client.stable.address=%s-stable" "remoting.address=%s-remoting" .Values.stableAddress.enabled }}
{{- $settings := list
  "node=$(POD)"
  (printf "memory=%s" .Values.broker.memory)
  "sdk.resolve.names=always"
  (printf "%s.$(NAMESPACE).svc:8081" (printf $stable $name))
  "remoting.drain.direct=on"
  "remoting.vip.port=on"
  "name.servers=$(KEELMQ_ENDPOINTS)"
  "client.listen=0.0.0.0:8081"
  "client.advertised=$(POD).$(NAMESPACE).svc:8081"
  "raft.listen=0.0.0.0:10911"
  "raft.advertised=$(HOST):10911"
  "ops.listen=0.0.0.0:8091"
  "ops.advertised=$(HOST):8091" }}
{{- $settings = concat $settings (include "keelmq.store" . | fromJsonArray) }}
{{- if .Values.archive.url }}
{{- $settings = concat $settings (list (print "archive.after=" .Values.archive.after) (print "archive.grace=" .Values.archive.grace)) }}
{{- end }}
{{- $credentials := include "keelmq.storeCredentials" . | fromJson }}
{{- $_ := set $pods "volumes" $credentials.volumes }}
{{- $open := concat (list 8079 8081 8091) .Values.networkPolicy.ports }}
{{- with .Values.outside }}
{{- if .enabled }}
{{- $settings = concat $settings (list "outer.listen=0.0.0.0:8181" (printf "outer.advertised=%s:%d" .host (int .brokerPort))) }}
{{- $open = concat $open (list 8179 8181) }}
{{- end }}
{{- end -}}
# The Job {{ $name }}-setup records here that it has created the cluster, and never creates another one.
apiVersion: v1
kind: ConfigMap
{{ include "keelmq.metadata" (list (printf "%s-cluster" $name) $pods) }}
---
apiVersion: v1
kind: Service
{{ include "keelmq.metadata" (list $name $pods) }}
spec:
  clusterIP: None
  # Nodes have to find each other to become ready.
  publishNotReadyAddresses: true
  selector: { app: {{ $name }} }
  ports: [{ name: grpc, port: 8081 }, { name: ops, port: 8091 }]
{{- range until (int .Values.broker.replicas) }}
---
# The routes of gRPC SDKs have this IP address, which stays when the pod restarts.
apiVersion: v1
kind: Service
{{ include "keelmq.metadata" (list (printf "%s-%d" $name .) $pods) }}
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }} }
  ports: [{ name: grpc, port: 8081 }, { name: remoting-vip, port: 8079 }]
{{- end }}
---
# One address for Remoting clients, which leads to any ready broker.
apiVersion: v1
kind: Service
{{ include "keelmq.metadata" (list (printf "%s-remoting" $name) $pods) }}
spec:
  selector: { app: {{ $name }} }
  ports: [{ name: remoting, port: 8081 }, { name: remoting-vip, port: 8079 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "keelmq.metadata" (list $name $pods) }}
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: {{ $name }} } }
---
apiVersion: apps/v1
kind: StatefulSet
{{ include "keelmq.metadata" (list $name $pods) }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.broker.replicas }}
  podManagementPolicy: Parallel
  # A rolling update would ignore the disruption budget. The Job {{ $name }}-setup evicts the outdated pods instead.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    {{- include "keelmq.podMetadata" $pods | nindent 4 }}
    spec:
      # A broker serves its Remoting clients for up to 35 s, and transfers its groups, before it ends.
      terminationGracePeriodSeconds: 125
      {{- include "keelmq.serverPod" $pods | nindent 6 }}
        - name: keelmq
          ports:
            - { name: ops, containerPort: 8091 }
            {{- if .Values.outside.enabled }}
            - { name: outer, containerPort: 8181 }
            - { name: outer-vip, containerPort: 8179 }
            {{- end }}
          {{- include "keelmq.server" $pods | nindent 10 }}
            - { name: data, mountPath: /var/lib/keelmq }
            {{- range $credentials.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: HOST, value: $(POD).{{ $name }}.$(NAMESPACE).svc }
            {{- include "keelmq.client" $pods | nindent 12 }}
            {{- include "keelmq.more" .Values.broker.env | trim | nindent 12 }}
          args:
            - broker
            {{- include "keelmq.settings" (set $pods "settings" $settings) | trim | nindent 12 }}
        {{- include "keelmq.renewals" $pods | nindent 8 }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        {{- include "keelmq.claim" . | nindent 8 }}
{{- if .Values.networkPolicy.enabled }}
---
# Only brokers reach the Raft port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "keelmq.metadata" (list $name $pods) }}
spec:
  podSelector: { matchLabels: { app: {{ $name }} } }
  ingress:
    - ports: [{{ range $i, $port := $open }}{{ if $i }}, {{ end }}{ port: {{ int $port }} }{{ end }}]
    - from: [{ podSelector: { matchLabels: { app: {{ $name }} } } }]
{{- end }}
