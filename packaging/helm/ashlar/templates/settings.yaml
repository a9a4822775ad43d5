{{- $own := dict "ASHLAR_CLUSTER_NAME" .Values.clusterName }}
{{- if gt (int .Values.replicas) 1 }}
{{- $_ := set $own "ASHLAR_CLUSTER_SEEDS" (include "ashlar.addresses" (list . 7314)) }}
{{- $_ := set $own "ASHLAR_CLUSTER_INITIAL_SIZE" (toString (int .Values.replicas)) }}
{{- end }}
{{- if include "ashlar.tls" . }}{{ $_ := set $own "ASHLAR_SECURITY_MODE" "required" }}{{ end }}
{{- $given := include "ashlar.variables" (list "ASHLAR" .Values.settings) | fromYaml -}}
# The seeds and the initial size are here and not in the pod template, so that a change of `replicas` restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "ashlar.name" . }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
data: {{- mergeOverwrite $own $given | toYaml | nindent 2 }}
