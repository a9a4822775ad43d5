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
# This ConfigMap records the release's settings, so that the next upgrade can be compared with them. The pods read only the settings that
# depend on `replicas` from it, so that scaling restarts no pod. All other settings are in the pod template, so that a bad setting reaches
# only the pods that a rollout has replaced.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
data: {{- toYaml $data | nindent 2 }}
{{- end }}
