{{- if and (include "ashlar.enabled" .) .Values.podMonitor.enabled }}
{{- $monitor := .Values.podMonitor }}
{{- if and (include "ashlar.tls" .) (not $monitor.tlsSecretName) }}
{{- fail "with TLS Prometheus needs a client certificate: set podMonitor.tlsSecretName" }}
{{- end -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "ashlar.name" . }}
  labels: {{- include "ashlar.labelsWith" (list . $monitor.labels) | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "ashlar.nodeLabels" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      interval: {{ quote $monitor.interval }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: ashlar}
        # Label the instance with the pod's host name, because its IP address changes at every restart.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name], replacement: "$1.{{ include "ashlar.domain" . }}:7315"}
      {{- with $monitor.tlsSecretName }}
      scheme: https
      tlsConfig:
        serverName: {{ include "ashlar.domain" $ }}
        ca: {secret: {name: {{ quote . }}, key: authority.crt}}
        cert: {secret: {name: {{ quote . }}, key: client.crt}}
        keySecret: {name: {{ quote . }}, key: client.key}
      {{- end }}
{{- end }}
