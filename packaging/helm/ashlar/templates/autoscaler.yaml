{{- if and (include "ashlar.enabled" .) .Values.autoscaling.enabled }}
{{- $name := include "ashlar.name" . }}
{{- $own := printf "%s-autoscaler" $name }}
{{- $autoscaling := .Values.autoscaling }}
{{- $pods := list }}
{{- $claims := list }}
{{- range until (include "ashlar.mostPods" . | int) }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- $claims = append $claims (printf "data-%s-%d" $name .) }}
{{- end -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $own }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $own }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ quote $name }}], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets/scale], resourceNames: [{{ quote $name }}], verbs: [patch]}
  - {apiGroups: [batch], resources: [jobs], resourceNames: [{{ $name }}-shrink], verbs: [get]}
  - {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [get, delete]}
  {{- /* The claims of the minimum number of pods are left out. A rule with no names would cover every claim. */}}
  {{- with slice $claims (min (int .Values.replicas) (len $claims)) }}
  - {apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: {{ toJson . }}, verbs: [get, delete]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $own }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $own }}}
subjects:
  - {kind: ServiceAccount, name: {{ $own }}, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $own }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/component: autoscaler, ashlar/statefulset: {{ quote $name }}}
  template:
    {{- $metadata := include "ashlar.managerMetadata" (list . "autoscaler") | fromYaml }}
    {{- $_ := set $metadata.labels "ashlar/statefulset" $name }}
    metadata: {{- toYaml $metadata | nindent 6 }}
    spec:
      {{- include "ashlar.podFields" . | nindent 6 }}
      serviceAccountName: {{ $own }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      containers:
        - name: autoscaler
          image: {{ include "ashlar.image" . | quote }}
          {{- include "ashlar.containerFields" . | nindent 10 }}
          command: [ashlar, cluster, autoscale, {{ include "ashlar.releaseOptions" . }}]
          args:
            - --min-nodes={{ int .Values.replicas }}
            - --max-nodes={{ int $autoscaling.maxReplicas }}
            - --target-load={{ int $autoscaling.targetLoad }}
            - --scale-up-after={{ $autoscaling.scaleUpAfter }}
            - --scale-down-after={{ $autoscaling.scaleDownAfter }}
            {{- range $autoscaling.extraArgs }}
            - {{ ternary . (toJson .) (kindIs "string" .) | quote }}
            {{- end }}
          env:
            - {name: ACCOUNT, value: /account}
            {{- include "ashlar.managerVariables" . | nindent 12 }}
          resources: {{- toYaml .Values.scaling.resources | nindent 12 }}
          volumeMounts:
            - {name: ashlar-account, mountPath: /account, readOnly: true}
            {{- include "ashlar.tlsMount" . | nindent 12 }}
      volumes:
        {{- include "ashlar.accountVolume" . | nindent 8 }}
        {{- include "ashlar.tlsVolume" (list . false 1) | nindent 8 }}
{{- end }}
