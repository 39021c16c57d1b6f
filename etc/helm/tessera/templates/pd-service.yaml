{{- $labels := include "tessera.selector" (list . "pd") }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-pd
  labels: {{- $labels | nindent 4 }}
spec:
  selector: {{- $labels | nindent 4 }}
  ports:
    - { name: client, port: 2379 }
