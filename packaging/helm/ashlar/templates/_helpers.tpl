{{/* The name of all objects. It is short enough for a CronJob with the suffix -backup. */}}
{{- define "ashlar.name" -}}
{{- ternary .Release.Name (printf "%s-ashlar" .Release.Name) (contains "ashlar" .Release.Name) | trunc 45 | trimSuffix "-" -}}
{{- end -}}

{{/* A pod's host name is POD.DOMAIN, which resolves in every namespace. */}}
{{- define "ashlar.domain" -}}
{{ include "ashlar.name" . }}.{{ .Release.Namespace }}.svc
{{- end -}}

{{/* The addresses of the first three pods. The argument is a list of the root context and a port. */}}
{{- define "ashlar.addresses" -}}
{{- $root := first . -}}
{{- $port := last . -}}
{{- $addresses := list -}}
{{- range until (int (min 3 $root.Values.replicas)) -}}
{{- $addresses = append $addresses (printf "%s-%d.%s:%d" (include "ashlar.name" $root) . (include "ashlar.domain" $root) $port) -}}
{{- end -}}
{{- join "," $addresses -}}
{{- end -}}

{{- define "ashlar.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end -}}

{{/* Expands to "yes" if TLS is required, and otherwise to nothing. */}}
{{- define "ashlar.tls" -}}
{{- if and .Values.tls.secretName .Values.tls.caConfigMap -}}
{{- fail "set either tls.secretName or tls.caConfigMap, but not both" -}}
{{- else if or .Values.tls.secretName .Values.tls.caConfigMap -}}
yes
{{- end -}}
{{- end -}}

{{/* Settings as environment variables. The argument is a list of a prefix and a map, which may be nested. */}}
{{- define "ashlar.variables" -}}
{{- $prefix := first . -}}
{{- range $key, $value := last . }}
{{- $name := printf "%s_%s" $prefix ($key | replace "." "_" | upper) }}
{{- if kindIs "map" $value }}
{{- include "ashlar.variables" (list $name $value) }}
{{- else if kindIs "slice" $value }}
{{ $name }}: {{ join "," $value | quote }}
{{- else if kindIs "string" $value }}
{{ $name }}: {{ quote $value }}
{{- else }}
{{ $name }}: {{ toJson $value | quote }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "ashlar.labels" -}}
app.kubernetes.io/name: ashlar
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* Selects the nodes, but not the backup job. */}}
{{- define "ashlar.nodeLabels" -}}
app.kubernetes.io/name: ashlar
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: node
{{- end -}}

{{/* The fields that the pods of the nodes and of the backup job have in common. */}}
{{- define "ashlar.podFields" -}}
automountServiceAccountToken: false
# Kubernetes would otherwise describe each service in variables such as ASHLAR_PORT, which look like settings.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "ashlar.containerFields" -}}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
{{- end -}}
