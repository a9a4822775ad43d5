{{- if include "ashlar.enabled" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ashlar.name" . }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "ashlar.nodeLabels" . | nindent 4 }}
  ports:
    - {name: clients, port: 7311}
    - {name: admin, port: 7312}
    - {name: peers, port: 7313}
    - {name: background, port: 7314}
    - {name: http, port: 7315}
    {{- if include "ashlar.api" . }}
    - {name: api, port: 7316}
    {{- end }}
{{- end }}
