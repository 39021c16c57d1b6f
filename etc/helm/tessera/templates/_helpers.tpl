{{/* Templates that take a list expect the root context and a component, which is "pd" or "store". */}}

{{- define "tessera.scheme" -}}
{{ if .Values.tlsSecret }}https{{ else }}http{{ end }}
{{- end }}

{{/* The DNS domain of a component's pods. */}}
{{- define "tessera.domain" -}}
{{ (first .).Release.Name }}-{{ last . }}-peer.{{ (first .).Release.Namespace }}.svc
{{- end }}

{{- define "tessera.selector" -}}
app.kubernetes.io/name: tessera
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "tessera.pdEndpoints" -}}
{{- range $i := until (int .Values.pd.replicas) -}}
{{ if $i }},{{ end }}{{ include "tessera.scheme" $ }}://{{ $.Release.Name }}-pd-{{ $i }}.{{ include "tessera.domain" (list $ "pd") }}:2379
{{- end -}}
{{- end }}

{{- define "tessera.initialCluster" -}}
{{- range $i := until (int .Values.pd.replicas) -}}
{{- $name := printf "%s-pd-%d" $.Release.Name $i -}}
{{ if $i }},{{ end }}{{ $name }}={{ include "tessera.scheme" $ }}://{{ $name }}.{{ include "tessera.domain" (list $ "pd") }}:2380
{{- end -}}
{{- end }}

{{/* The settings that follow from the values. */}}
{{- define "tessera.baseConfig" -}}
{{- $values := (first .).Values -}}
{{- if eq (last .) "pd" }}
gc.enable = true
{{- end }}
{{- if $values.tlsSecret }}
security.{{ if eq (last .) "pd" }}cacert-path{{ else }}ca-path{{ end }} = "/etc/tessera/tls/ca.crt"
security.cert-path = "/etc/tessera/tls/tls.crt"
security.key-path = "/etc/tessera/tls/tls.key"
{{- end }}
{{- if $values.clusterTokenSecret }}
security.users = true
security.cluster-token-path = "/etc/tessera/auth/token"
{{- end }}
{{- if $values.masterKeySecret }}
security.encryption.data-encryption-method = "aes256-ctr"
security.encryption.master-key = { type = "file", path = "/etc/tessera/master-key/master.key" }
{{- end }}
{{- if $values.previousMasterKeySecret }}
security.encryption.previous-master-key = { type = "file", path = "/etc/tessera/previous-master-key/master.key" }
{{- end }}
{{- end }}

{{/* A component's configuration file. Its `config` value overrides the base settings key by key. */}}
{{- define "tessera.config" -}}
{{- $own := (index (first .).Values (last .)).config | default "" | fromToml -}}
{{- with $own.Error }}{{ fail (printf "%s.config is not valid TOML: %s" (last $) .) }}{{ end -}}
{{ mergeOverwrite (include "tessera.baseConfig" . | fromToml) $own | toToml }}
{{- end }}

{{/* The names of the Secrets by their directory in /etc/tessera, as a YAML map. */}}
{{- define "tessera.secrets" -}}
{{- with .Values.tlsSecret }}
tls: {{ quote . }}
{{- end }}
{{- with .Values.clusterTokenSecret }}
auth: {{ quote . }}
{{- end }}
{{- with .Values.masterKeySecret }}
master-key: {{ quote . }}
{{- end }}
{{- with .Values.previousMasterKeySecret }}
previous-master-key: {{ quote . }}
{{- end }}
{{- end }}

{{/* `helm upgrade --reuse-values` omits the values that an earlier version of the chart did not have. */}}
{{- define "tessera.serviceAccountName" -}}
{{- with .Values.serviceAccount }}{{ if .name }}{{ .name }}{{ else if .create }}{{ $.Release.Name }}{{ end }}{{ end -}}
{{- end }}

{{/* The flags with which `tessera ctl` connects from inside a pod, as a YAML list. */}}
{{- define "tessera.ctlFlags" -}}
{{- if .Values.tlsSecret }}
- --ca-path=/etc/tessera/tls/ca.crt
- --cert-path=/etc/tessera/tls/tls.crt
- --key-path=/etc/tessera/tls/tls.key
{{- end }}
{{- if .Values.clusterTokenSecret }}
- --token-file=/etc/tessera/auth/token
{{- end }}
{{- end }}

{{- define "tessera.pd.container" -}}
{{- $scheme := include "tessera.scheme" . -}}
{{- $host := printf "$(POD).%s" (include "tessera.domain" (list . "pd")) -}}
args:
  - pd
  - --config=/etc/tessera/config/pd.toml
  - --name=$(POD)
  - --data-dir=/data/pd
  - --client-urls={{ $scheme }}://0.0.0.0:2379
  - --advertise-client-urls={{ $scheme }}://{{ $host }}:2379
  - --peer-urls={{ $scheme }}://0.0.0.0:2380
  - --advertise-peer-urls={{ $scheme }}://{{ $host }}:2380
  - --initial-cluster={{ include "tessera.initialCluster" . }}
ports:
  - { name: client, containerPort: 2379 }
  - { name: peer, containerPort: 2380 }
startupProbe: { tcpSocket: { port: client }, periodSeconds: 2, failureThreshold: 150 }
livenessProbe: { tcpSocket: { port: client }, periodSeconds: 10, failureThreshold: 6 }
readinessProbe:
  periodSeconds: 10
  timeoutSeconds: 5
  {{- if .Values.tlsSecret }}
  # PD requires a client certificate, which an HTTP probe cannot present.
  exec:
    command:
      - tessera
      - ctl
      - --pd=https://localhost:2379
      {{- include "tessera.ctlFlags" . | nindent 6 }}
      - member
      - leader
      - show
  {{- else }}
  httpGet: { path: /pd/api/v2/readyz, port: client }
  {{- end }}
{{- end }}

{{- define "tessera.store.container" -}}
{{- $host := printf "$(POD).%s" (include "tessera.domain" (list . "store")) -}}
{{- $status := printf "{ path: /status, port: status, scheme: %s }" (include "tessera.scheme" . | upper) -}}
args:
  - store
  - --config=/etc/tessera/config/store.toml
  - --data-dir=/data/store
  - --addr=0.0.0.0:20160
  - --advertise-addr={{ $host }}:20160
  - --status-addr=0.0.0.0:20180
  - --advertise-status-addr={{ $host }}:20180
  - --pd={{ include "tessera.pdEndpoints" . }}
  # PD spreads the replicas of a region over hosts. They share a host only if there are too few nodes.
  - --labels=host=$(NODE)
  {{- with .Values.store.threads }}
  - --threads={{ . }}
  {{- if ne (toString .) "auto" }}
  - --shrink
  {{- end }}
  {{- end }}
ports:
  - { name: grpc, containerPort: 20160 }
  - { name: status, containerPort: 20180 }
startupProbe: { httpGet: {{ $status }}, periodSeconds: 2, failureThreshold: 300 }
livenessProbe: { tcpSocket: { port: grpc }, periodSeconds: 10, failureThreshold: 12 }
readinessProbe: { httpGet: {{ $status }}, periodSeconds: 5 }
{{- end }}

{{/* Changes with everything that can restart the PD members. */}}
{{- define "tessera.pd.checksum" -}}
{{- list .Chart.Version (omit .Values "store" "pd") (omit .Values.pd "ignoreDown" "minReadySeconds") | toJson | sha256sum }}
{{- end }}

{{/*
Rejects an upgrade that would cost PD its quorum. Under the parallel policy, the controller replaces the members from the
last to the first, and does not wait for those that it has not reached yet.
*/}}
{{- define "tessera.pd.checkQuorum" -}}
{{- $name := printf "%s-pd" .Release.Name }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and $set (ne (dig "metadata" "annotations" "checksum/values" "" $set) (include "tessera.pd.checksum" .)) }}
{{- $replicas := int $set.spec.replicas }}
{{- $down := list }}
{{- $ready := 0 }}
{{- range $ordinal := until $replicas }}
{{- $pod := printf "%s-%d" $name $ordinal }}
{{- $isReady := false }}
{{- range dig "status" "conditions" list (lookup "v1" "Pod" $.Release.Namespace $pod) }}
{{- if and (eq .type "Ready") (eq .status "True") }}{{ $isReady = true }}{{ end }}
{{- end }}
{{- if $isReady }}{{ $ready = add1 $ready }}
{{- else if lt (add1 $ordinal) $replicas }}{{ $down = append $down $pod }}
{{- end }}
{{- end }}
{{- $isIgnored := has ($.Values.pd.ignoreDown | default "") $down }}
{{- if and $down (not $isIgnored) (eq $ready (add1 (div $replicas 2))) }}
{{- fail (printf "the PD member %s is not ready, so PD would lose its quorum while the upgrade restarts another one. Repair it first, or accept the outage with --set pd.ignoreDown=%s" (first $down) (first $down)) }}
{{- end }}
{{- end }}
{{- end }}
