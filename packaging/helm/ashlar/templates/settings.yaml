{{- if include "ashlar.enabled" . }}
{{- $name := include "ashlar.name" . }}
{{- $given := include "ashlar.settings" . | fromYaml }}
{{- $data := $given }}
{{- $size := include "ashlar.sizeSettings" . | fromYaml }}
{{- /* A pod of chart 0.12.0 or earlier reads all of its settings from here whenever it restarts, so they must not change while it exists. */}}
{{- range until (dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) | int) }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .) }}
{{- if and $pod (not (dig "metadata" "annotations" "ashlar/waits-for-quorum" "" $pod)) }}
{{- range keys $given }}{{ $_ := unset $size . }}{{ end }}
{{- $data = dig "data" $data (lookup "v1" "ConfigMap" $.Release.Namespace $name) }}
{{- end }}
{{- end }}
{{- $data = merge (dict "replicas" (toString (int .Values.replicas)) "revision" (toString .Release.Revision)) $size $data -}}
# The record of the release, with which the next upgrade is compared. The pods take only what depends on `replicas` from here, so that a change
# of it restarts none of them. All other settings are in the pod template, so that a bad one reaches only the pods that a rollout replaces.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
data: {{- toYaml $data | nindent 2 }}
{{- end }}
