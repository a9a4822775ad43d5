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

{{/*
The text of a script, without its comments, so that editing one restarts no pod. The argument is a list of the root context and the script's
name. In a container's command, the caller must double each $ for Kubernetes.
*/}}
{{- define "ashlar.script" -}}
{{- $files := (first .).Files -}}
{{- $text := print ($files.Get "scripts/common.sh") ($files.Get (printf "scripts/%s.sh" (last .))) -}}
{{- regexReplaceAll "(?m)^ *(#.*)?\n" $text "" | trim -}}
{{- end -}}

{{/* The variables for the scripts. The argument is a list of the root context and the pod whose certificate is used. */}}
{{- define "ashlar.scriptVariables" -}}
{{- $root := first . -}}
{{- $pod := last . -}}
- {name: DOMAIN, value: {{ include "ashlar.domain" $root }}}
- {name: SCRATCH, value: /chart}
- {name: RECORD, value: /record}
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
{{ include "ashlar.scriptVariables" (list . "$(POD)") }}
- {name: CLIENT_SERVICE, value: {{ include "ashlar.clientService" . }}}
- {name: JOIN, value: {{ quote .Values.scaling.automatic }}}
{{- if .Values.zones.enabled }}
- {name: ZONE_FROM, value: {{ .Values.zones.source }}}
{{- if eq .Values.zones.source "podLabel" }}
- {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
{{- end }}
{{- end }}
{{- end -}}

{{- define "ashlar.scriptMounts" -}}
- {name: chart, mountPath: /chart}
- {name: record, mountPath: /record, readOnly: true}
{{- if include "ashlar.tls" . }}
- {name: tls, mountPath: /tls, readOnly: true}
{{- end }}
{{- end -}}

{{/* The volumes that the scripts use. The argument is a list of the root context and the number of pods whose certificates are needed. */}}
{{- define "ashlar.scriptVolumes" -}}
{{- $root := first . -}}
{{- /* The emptyDir is in memory, because the cluster autoscaler does not evict a pod whose emptyDir is on a disk. */ -}}
- {name: chart, emptyDir: {medium: Memory, sizeLimit: 4Mi}}
- {name: record, configMap: {name: {{ include "ashlar.name" $root }}, optional: true}}
{{- if $root.Values.tls.secretName }}
- name: tls
  secret: {secretName: {{ quote $root.Values.tls.secretName }}, defaultMode: 0440}
{{- else if $root.Values.tls.caConfigMap }}
- name: tls
  projected:
    defaultMode: 0440
    sources:
      - configMap: {name: {{ quote $root.Values.tls.caConfigMap }}, items: [{key: ca.crt, path: ca.crt}]}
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

{{/* Saves the description of the pod's machine for scripts/start.sh. Only this container has the account's token. */}}
{{- define "ashlar.zoneContainer" -}}
- name: zone
  image: {{ quote .Values.zones.image }}
  {{- include "ashlar.containerFields" . | nindent 2 }}
  command:
    - sh
    - -c
    - >-
      case $KUBERNETES_SERVICE_HOST in *:*) host="[$KUBERNETES_SERVICE_HOST]" ;; *) host=$KUBERNETES_SERVICE_HOST ;; esac;
      printf 'Authorization: Bearer %s' "`cat "$ACCOUNT/token"`" |
      curl --silent --show-error --fail --retry 5 --max-time 30 --noproxy '*' --cacert "$ACCOUNT/ca.crt" --header @-
      --output "$SCRATCH/machine.json" "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/nodes/$MACHINE?pretty=true"
  env:
    - {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
    - {name: ACCOUNT, value: /account}
    - {name: SCRATCH, value: /chart}
  # This init container has the node's resources. Less would save nothing, and could change the pod's quality of service class.
  resources: {{- toYaml .Values.resources | nindent 4 }}
  volumeMounts:
    - {name: account, mountPath: /account, readOnly: true}
    - {name: chart, mountPath: /chart}
{{- end -}}

{{- define "ashlar.zoneVolume" -}}
- name: account
  projected:
    defaultMode: 0440
    sources:
      - serviceAccountToken: {path: token, expirationSeconds: 600}
      - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
{{- end -}}
