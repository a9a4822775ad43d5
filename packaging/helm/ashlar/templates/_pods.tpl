{{/* The fields that the pods of the nodes and of the jobs have in common. */}}
{{- define "ashlar.podFields" -}}
automountServiceAccountToken: false
# Kubernetes would otherwise describe each service in variables such as ASHLAR_PORT, which look like settings.
enableServiceLinks: false
securityContext: {{- toYaml (.Values.podSecurityContext | default dict) | nindent 2 }}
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
securityContext: {{- toYaml (.Values.securityContext | default dict) | nindent 2 }}
{{- end -}}

{{/* The options by which `ashlar pod` and the autoscaler find the release. */}}
{{- define "ashlar.releaseOptions" -}}
--statefulset, {{ include "ashlar.name" . | quote }}, --namespace, {{ quote .Release.Namespace }}
{{- end -}}

{{/* The variables that name a node's certificate. The argument is a list of the root context and the node's pod. */}}
{{- define "ashlar.certificateVariables" -}}
{{- $root := first . -}}
{{- $pod := last . -}}
{{- if $root.Values.tls.secretName }}
- {name: ASHLAR_SECURITY_BUNDLE, value: /tls/node-{{ $pod }}.pem}
{{- else if $root.Values.tls.caConfigMap }}
- {name: ASHLAR_SECURITY_CERTIFICATE, value: /tls/{{ $pod }}/tls.crt}
- {name: ASHLAR_SECURITY_KEY, value: /tls/{{ $pod }}/tls.key}
- {name: ASHLAR_SECURITY_AUTHORITY, value: /tls/ca.crt}
{{- end }}
{{- end -}}

{{/* The variables of a node's container. Each name may appear only once, and the last of these sources that has it takes precedence. */}}
{{- define "ashlar.nodeVariables" -}}
{{- $name := include "ashlar.name" . -}}
{{- $variables := dict -}}
{{- range $variable := keys (include "ashlar.sizeSettings" . | fromYaml) -}}
{{- $_ := set $variables $variable (dict "valueFrom" (dict "configMapKeyRef" (dict "name" $name "key" $variable "optional" true))) -}}
{{- end -}}
{{- $_ := set $variables "REPLICAS" (dict "valueFrom" (dict "configMapKeyRef" (dict "name" $name "key" "replicas" "optional" true))) -}}
{{- range $variable, $value := include "ashlar.settings" . | fromYaml -}}
{{- $_ := set $variables $variable (dict "value" (replace "$" "$$" $value)) -}}
{{- end -}}
{{- range include "ashlar.podVariables" . | fromYamlArray }}{{ $_ := set $variables .name (omit . "name") }}{{ end -}}
{{- range .Values.extraEnv }}{{ $_ := unset $variables .name }}{{ end -}}
- {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
{{- range $variable, $source := $variables }}
- {{ set $source "name" $variable | toJson }}
{{- end }}
{{- with .Values.extraEnv }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end -}}

{{- define "ashlar.podVariables" -}}
- {name: ASHLAR_NODE_NAME, value: $(POD)}
- {name: ASHLAR_LISTEN_ADVERTISE, value: "$(POD).{{ include "ashlar.domain" . }}:7311"}
- {name: DOMAIN, value: {{ include "ashlar.domain" . }}}
- {name: SCRATCH, value: /chart}
- {name: RECORD, value: /record}
- {name: ACCOUNT, value: /account}
{{- include "ashlar.certificateVariables" (list . "$(POD)") }}
{{- if include "ashlar.readsMachine" . }}
- {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
{{- else if .Values.zones.enabled }}
- {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
{{- end }}
{{- end -}}

{{/* The metadata of a pod that manages the nodes. The argument is a list of the root context and the pod's component. */}}
{{- define "ashlar.managerMetadata" -}}
{{- $root := first . -}}
labels: {{- include "ashlar.labelsWith" (list $root (dict "app.kubernetes.io/component" (last .)) $root.Values.podLabels) | nindent 2 }}
{{- with $root.Values.scaling.podAnnotations }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* The variables with which such a pod presents the first node's certificate. */}}
{{- define "ashlar.managerVariables" -}}
{{- if include "ashlar.tls" . -}}
- {name: ASHLAR_SECURITY_MODE, value: {{ (include "ashlar.settings" . | fromYaml).ASHLAR_SECURITY_MODE | quote }}}
{{- include "ashlar.certificateVariables" (list . (printf "%s-0" (include "ashlar.name" .))) }}
{{- end }}
{{- end -}}

{{- define "ashlar.tlsMount" -}}
{{- if include "ashlar.tls" . }}- {name: tls, mountPath: /tls, readOnly: true}{{ end -}}
{{- end -}}

{{- define "ashlar.recordVolume" -}}
- {name: record, configMap: {name: {{ include "ashlar.name" . }}, optional: true}}
{{- end -}}

{{/*
The certificates. The argument is a list of the root context, whether the pod may start without them, and the number of pods whose certificates
are needed.
*/}}
{{- define "ashlar.tlsVolume" -}}
{{- $root := first . -}}
{{- $optional := ternary ", optional: true" "" (index . 1) -}}
{{- if $root.Values.tls.secretName }}
- name: tls
  secret: {secretName: {{ quote $root.Values.tls.secretName }}, defaultMode: 0440{{ $optional }}}
{{- else if $root.Values.tls.caConfigMap }}
- name: tls
  projected:
    defaultMode: 0440
    sources:
      - configMap: {name: {{ quote $root.Values.tls.caConfigMap }}, items: [{key: ca.crt, path: ca.crt}]{{ $optional }}}
      {{- range until (int (last .)) }}
      {{- $pod := printf "%s-%d" (include "ashlar.name" $root) . }}
      # The secret is optional, because all pods mount all secrets, and a missing one must keep only its own pod from starting.
      - secret:
          name: {{ $pod }}-tls
          optional: true
          items: [{key: tls.crt, path: {{ $pod }}/tls.crt}, {key: tls.key, path: {{ $pod }}/tls.key}]
      {{- end }}
{{- end }}
{{- end -}}

{{/*
The credentials for the API server. Some kubelets do not renew the token of a terminating pod, so it lasts for two days. It is renewed after
one day, and ends with its pod.
*/}}
{{- define "ashlar.accountVolume" -}}
- name: ashlar-account
  projected:
    defaultMode: 0440
    sources:
      - serviceAccountToken: {path: token, expirationSeconds: 172800}
      - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
{{- end -}}
