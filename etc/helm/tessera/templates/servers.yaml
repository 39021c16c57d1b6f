{{- $secrets := include "tessera.secrets" . | fromYaml }}
{{- if and (not (.Values.serviceAccount).create) (.Values.serviceAccount).annotations }}
{{- fail "serviceAccount.annotations needs serviceAccount.create=true" }}
{{- end }}
{{- if not (or .Values.tlsSecret .Values.insecure) }}
{{- fail "choose between a secured and an open cluster: set tlsSecret, or set insecure=true to run without TLS" }}
{{- end }}
{{- range $component := list "pd" "store" }}
{{- $server := index $.Values $component }}
{{- $name := printf "%s-%s" $.Release.Name $component }}
{{- $labels := include "tessera.selector" (list $ $component) }}
{{- $config := include "tessera.config" (list $ $component) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
data:
  {{ $component }}.toml: {{ $config | quote }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peer
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  # Servers must be able to resolve each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- $labels | nindent 4 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
  {{- if eq $component "pd" }}
  {{- include "tessera.pd.checkQuorum" $ }}
  annotations: { checksum/values: {{ include "tessera.pd.checksum" $ | quote }} }
  {{- end }}
spec:
  serviceName: {{ $name }}-peer
  replicas: {{ $server.replicas }}
  {{- if eq $component "pd" }}
  # No PD member becomes ready without a quorum, so the pods start together. Upgrades still replace one at a time.
  podManagementPolicy: Parallel
  {{- else }}
  {{- if eq (dig "spec" "podManagementPolicy" "" (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name)) "Parallel" }}
  {{- fail (printf "the pod management policy of the stores has changed. Run this command, which stops no pod, and upgrade again: kubectl delete statefulset %s -n %s --cascade=orphan" $name $.Release.Namespace) }}
  {{- end }}
  # Only under this policy does an upgrade wait until all other stores are available.
  podManagementPolicy: OrderedReady
  {{- end }}
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 0 } }
  minReadySeconds: {{ $server.minReadySeconds }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        # A changed configuration restarts the pods.
        checksum/config: {{ sha256sum $config | quote }}
    spec:
      # On SIGTERM, a server transfers its leaderships and then finishes its requests.
      terminationGracePeriodSeconds: 60
      {{- with include "tessera.serviceAccountName" $ }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      # The servers do not call the Kubernetes API. A cloud's workload identity mounts its own token.
      automountServiceAccountToken: false
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, runAsNonRoot: true }
      imagePullSecrets: {{ toJson $.Values.image.pullSecrets }}
      nodeSelector: {{ toJson $server.nodeSelector }}
      tolerations: {{ toJson $server.tolerations }}
      affinity:
        podAntiAffinity:
          {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (fromYaml $labels)) }}
          {{- if eq $.Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: {{ toJson $term }} }]
          {{- end }}
      containers:
        - name: {{ $component }}
          image: "{{ $.Values.image.repository }}:{{ $.Values.image.tag }}"
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          {{- include (printf "tessera.%s.container" $component) $ | nindent 10 }}
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NODE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            {{- if not $.Values.tlsSecret }}
            - { name: TESSERA_ALLOW_PLAINTEXT_TOKENS, value: "true" }
            {{- end }}
            {{- range $server.env }}
            - {{ toJson . }}
            {{- end }}
          {{- with $server.envFrom }}
          envFrom: {{ toJson . }}
          {{- end }}
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          resources: {{ toJson $server.resources }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/tessera/config, readOnly: true }
            {{- range $volume, $_ := $secrets }}
            - { name: {{ $volume }}, mountPath: /etc/tessera/{{ $volume }}, readOnly: true }
            {{- end }}
            {{- range $server.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ $name }} } }
        {{- range $volume, $secret := $secrets }}
        - { name: {{ $volume }}, secret: { secretName: {{ quote $secret }} } }
        {{- end }}
        {{- range $server.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $server.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ $server.storage.size }} } }
{{- end }}
