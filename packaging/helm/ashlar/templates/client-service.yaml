{{- if include "ashlar.enabled" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ashlar.name" . }}-client
  labels: {{- include "ashlar.labelsWith" (list . .Values.service.labels) | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  # The name has one address for each ready pod, so that a client can go on to another node by itself.
  clusterIP: None
  selector: {{- include "ashlar.nodeLabels" . | nindent 4 }}
  ports:
    - {name: clients, port: 7311}
    - {name: admin, port: 7312}
    - {name: http, port: 7315}
    {{- if include "ashlar.api" . }}
    - {name: api, port: 7316}
    {{- end }}
{{- end }}
