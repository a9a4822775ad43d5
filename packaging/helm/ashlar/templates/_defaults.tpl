{{/*
Expands to "yes" if the chart is enabled. Every template begins with this, because it also completes the values.

`helm upgrade --reuse-values` ignores this chart's values.yaml and uses that of the installed chart, so a release that began with 0.12.0 or
earlier lacks the newer values. Their defaults are repeated here, and a test compares them with values.yaml.
*/}}
{{- define "ashlar.enabled" -}}
{{- if not (and (hasKey .Values "sidecars") (hasKey .Values "commonLabels") (hasKey .Values "zones")) -}}
{{- range $section, $defaults := include "ashlar.newerDefaults" . | fromYaml -}}
{{- $given := get $.Values $section | default dict -}}
{{- range $key, $value := $defaults }}{{ if not (hasKey $given $key) }}{{ $_ := set $given $key $value }}{{ end }}{{ end -}}
{{- $_ := set $.Values $section $given -}}
{{- end -}}
{{- $_ := set .Values "sidecars" (.Values.sidecars | default list) -}}
{{- /* Replace the former default of 120 s, after which a pod would stop even if that lost the quorum. */ -}}
{{- if eq (int .Values.rollout.safeStopWaitSeconds) 120 }}{{ $_ := set .Values.rollout "safeStopWaitSeconds" 2592000 }}{{ end -}}
{{- end -}}
{{- if ne (toString .Values.enabled) "false" }}yes{{ end -}}
{{- end -}}

{{- define "ashlar.newerDefaults" -}}
commonLabels: {}
scaling:
  automatic: true
  resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 256Mi}}
zones: {enabled: false, source: node, image: "curlimages/curl:8.11.1"}
serviceAccount: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
service: {}
podMonitor: {interval: 30s}
{{- end -}}
