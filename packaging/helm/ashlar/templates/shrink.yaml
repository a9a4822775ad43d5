{{- if include "ashlar.enabled" . }}
{{- $name := include "ashlar.name" . }}
{{- $installed := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) | int }}
{{- $mayShrink := or (eq $installed 0) (gt $installed (int .Values.replicas)) -}}
# Helm runs the hooks of the revision that it goes to, so this job knows the new number of pods in a rollback too.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-shrink
  labels: {{- include "ashlar.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ ternary "pre-upgrade,pre-rollback" "pre-rollback" $mayShrink }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- include "ashlar.labelsWith" (list . (dict "app.kubernetes.io/component" "shrink") .Values.podLabels) | nindent 8 }}
      {{- with .Values.scaling.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "ashlar.podFields" . | nindent 6 }}
      {{- /* An account that the chart creates may not exist yet when a hook runs. */}}
      {{- if and .Values.serviceAccount.name (not .Values.serviceAccount.create) }}
      serviceAccountName: {{ quote .Values.serviceAccount.name }}
      {{- end }}
      restartPolicy: Never
      containers:
        - name: shrink
          image: {{ include "ashlar.image" . | quote }}
          {{- include "ashlar.containerFields" . | nindent 10 }}
          command:
            - sh
            - -c
            - | {{- include "ashlar.script" (list . "shrink") | replace "$" "$$" | nindent 14 }}
            - shrink
          args: [{{ int .Values.replicas | quote }}, {{ quote .Values.scaling.automatic }}]
          env:
            {{- include "ashlar.scriptVariables" (list . (printf "%s-0" $name)) | nindent 12 }}
            {{- if include "ashlar.tls" . }}
            - {name: ASHLAR_SECURITY_MODE, value: {{ (include "ashlar.settings" . | fromYaml).ASHLAR_SECURITY_MODE | quote }}}
            {{- end }}
          resources: {{- toYaml .Values.scaling.resources | nindent 12 }}
          volumeMounts: {{- include "ashlar.scriptMounts" . | nindent 12 }}
      volumes: {{- include "ashlar.scriptVolumes" (list . 1) | nindent 8 }}
{{- end }}
