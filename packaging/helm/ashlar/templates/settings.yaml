{{- if include "ashlar.enabled" . -}}
# The seeds and the initial size are here and not in the pod template, so that a change of `replicas` restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "ashlar.name" . }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
data: {{- include "ashlar.settings" . | nindent 2 }}
{{- end }}
