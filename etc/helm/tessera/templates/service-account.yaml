{{- if (.Values.serviceAccount).create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "tessera.serviceAccountName" . | quote }}
  labels:
    app.kubernetes.io/name: tessera
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
{{- end }}
