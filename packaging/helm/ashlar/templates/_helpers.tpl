{{/* The name of all objects. It is short enough for a CronJob with the suffix -backup. */}}
{{- define "ashlar.name" -}}
{{- $derived := ternary .Release.Name (printf "%s-ashlar" .Release.Name) (contains "ashlar" .Release.Name) -}}
{{- .Values.fullnameOverride | default $derived | trunc 45 | trimSuffix "-" -}}
{{- end -}}

{{/* A pod's host name is POD.DOMAIN, which resolves in every namespace. */}}
{{- define "ashlar.domain" -}}
{{ include "ashlar.name" . }}.{{ .Release.Namespace }}.svc
{{- end -}}

{{/* The host name that has the addresses of the ready pods. */}}
{{- define "ashlar.clientService" -}}
{{ include "ashlar.name" . }}-client.{{ .Release.Namespace }}.svc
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

{{/* Expands to "yes" if the HTTP API is enabled. The values that an upgrade reuses from an earlier chart have no section `api`. */}}
{{- define "ashlar.api" -}}
{{- if (.Values.api | default dict).enabled }}yes{{ end -}}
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

{{/* The settings that depend on the number of pods. A single node is made its own seed, so that it need not restart when others join. */}}
{{- define "ashlar.sizeSettings" -}}
{{- $own := (include "ashlar.settings" . | fromYaml).ASHLAR_LISTEN_BACKGROUND | default "[::]:7314" -}}
ASHLAR_CLUSTER_SEEDS: {{ ternary (include "ashlar.addresses" (list . 7314)) $own (gt (int .Values.replicas) 1) | quote }}
ASHLAR_CLUSTER_INITIAL_SIZE: {{ int .Values.replicas | quote }}
{{- end -}}

{{/* The chart's other settings, overridden by those in the values. */}}
{{- define "ashlar.settings" -}}
{{- $given := include "ashlar.variables" (list "ASHLAR" .Values.settings) | fromYaml }}
{{- $own := dict "ASHLAR_CLUSTER_NAME" .Values.clusterName }}
{{- if include "ashlar.tls" . }}{{ $_ := set $own "ASHLAR_SECURITY_MODE" "required" }}{{ end }}
{{- if include "ashlar.api" . }}{{ $_ := set $own "ASHLAR_LISTEN_API" "[::]:7316" }}{{ end }}
{{- if .Values.zones.enabled }}
{{- if $given.ASHLAR_NODE_RACK }}{{ fail "with zones.enabled, each node's rack is its zone: remove node.rack from settings" }}{{ end }}
{{- $_ := set $own "ASHLAR_REPLICATOR_USE" "datacentre_aware" }}
{{- end }}
{{- mergeOverwrite $own $given | toYaml }}
{{- end -}}

{{/* The labels of an object. The argument is a list of the root context and further labels, of which the chart's own take precedence. */}}
{{- define "ashlar.labelsWith" -}}
{{- $root := first . -}}
{{- $labels := dict "app.kubernetes.io/name" "ashlar" "app.kubernetes.io/instance" $root.Release.Name -}}
{{- $_ := set $labels "app.kubernetes.io/version" $root.Chart.AppVersion -}}
{{- $_ := set $labels "app.kubernetes.io/managed-by" $root.Release.Service -}}
{{- range append (rest .) $root.Values.commonLabels }}{{ $labels = merge $labels (. | default dict) }}{{ end -}}
{{- toYaml $labels -}}
{{- end -}}

{{- define "ashlar.labels" -}}
{{ include "ashlar.labelsWith" (list .) }}
{{- end -}}

{{/*
Selects the nodes, but not the jobs. One release may contain the chart several times under different values of fullnameOverride, which the
selector then includes. The selector of an installed StatefulSet cannot be changed.
*/}}
{{- define "ashlar.nodeLabels" -}}
{{- $instance := .Release.Name -}}
{{- with .Values.fullnameOverride }}{{ $instance = printf "%s.%s" . $instance | trunc 63 | trimAll "-." }}{{ end -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "ashlar.name" .) -}}
app.kubernetes.io/name: ashlar
app.kubernetes.io/instance: {{ dig "spec" "selector" "matchLabels" "app.kubernetes.io/instance" $instance $installed | quote }}
app.kubernetes.io/component: node
{{- end -}}

{{/* Expands to "yes" if the pods ask the API server for their zone. */}}
{{- define "ashlar.readsMachine" -}}
{{- if and .Values.zones.enabled (eq .Values.zones.source "node") }}yes{{ end -}}
{{- end -}}

{{/* Expands to "yes" if the chart creates the service account. */}}
{{- define "ashlar.createsAccount" -}}
{{- if or .Values.serviceAccount.create (and (include "ashlar.readsMachine" .) (not .Values.serviceAccount.name)) }}yes{{ end -}}
{{- end -}}

{{- define "ashlar.account" -}}
{{- .Values.serviceAccount.name | default (ternary "default" (include "ashlar.name" .) (empty (include "ashlar.createsAccount" .))) -}}
{{- end -}}

{{/* Sets both service account fields. The API server copies each into the other, so an account that was set in only one could never be removed. */}}
{{- define "ashlar.accountFields" -}}
serviceAccountName: {{ quote . }}
serviceAccount: {{ quote . }}
{{- end -}}
