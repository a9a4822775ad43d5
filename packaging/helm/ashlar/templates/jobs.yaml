{{- if and (include "ashlar.enabled" .) .Values.autoscaling.enabled }}
{{- /* This revision has the current number of pods. That may be too low by the time of a rollback, or after the slow hooks of a parent chart. */}}
{{- with include "ashlar.podCount" . }}{{ include "ashlar.job" (list $ "shrink" "pre-upgrade,pre-rollback" (list "--replicas" . "--autoscaled")) }}{{ end }}
{{- else if include "ashlar.enabled" . }}
{{- $name := include "ashlar.name" . }}
{{- $replicas := int .Values.replicas }}
{{- $installed := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) | int }}
{{- $record := dig "data" dict (lookup "v1" "ConfigMap" .Release.Namespace $name) }}

{{- /* Look for volume claims beyond the new number of pods, which may hold members' data. If the first pod's claim is younger than another, it
       was replaced. */}}
{{- $hasSurplus := false }}
{{- $first := dig "metadata" "creationTimestamp" "" (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name)) }}
{{- $originalIn := ternary "" (get $record "revision") (empty $first) }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- $number := trimPrefix (printf "data-%s-" $name) .metadata.name }}
{{- if and (ne $number .metadata.name) (regexMatch "^[0-9]+$" $number) }}
{{- if ge (atoi $number) $replicas }}{{ $hasSurplus = true }}{{ end }}
{{- if lt .metadata.creationTimestamp $first }}{{ $originalIn = "" }}{{ end }}
{{- end }}
{{- end }}

{{- /* Look for the job of an earlier Helm command that was interrupted or timed out. Helm deletes such a job before it runs the new one. */}}
{{- $earlier := lookup "batch/v1" "Job" .Release.Namespace (printf "%s-shrink" $name) }}
{{- $mayShrink := or (eq $installed 0) (gt $installed $replicas) (gt (get $record "replicas" | atoi) $replicas) (not (empty $earlier)) }}
{{- $mayBeLeaving := not (empty (or (dig "status" "active" 0 $earlier) (lookup "batch/v1" "Job" .Release.Namespace (printf "%s-check" $name)))) }}

{{- /* Helm runs the hooks of the target revision, so the job knows the new number of pods in a rollback too. */}}
{{- $options := list "--replicas" $replicas (ternary "--decommission" "" .Values.scaling.automatic) }}
{{- with $originalIn }}{{ $options = concat $options (list "--original-in" .) }}{{ end }}
{{- include "ashlar.job" (list . "shrink" (ternary "pre-upgrade,pre-rollback" "pre-rollback" $mayShrink) $options) }}
{{- /* Without an installed StatefulSet, this may be `helm template`, which cannot see volume claims, so the check is included. */}}
{{- if or $hasSurplus $mayBeLeaving (eq $installed 0) }}
---
{{- $options = list "--replicas" $replicas (ternary "--may-be-leaving" "" $mayBeLeaving) }}
{{- include "ashlar.job" (list . "check" (ternary "post-install,post-upgrade" "post-upgrade" $hasSurplus) $options) }}
{{- end }}
{{- end }}

{{- /* A hook job. The argument is a list of the root context, the subcommand of `ashlar pod`, the events that run it, and its options. */}}
{{- define "ashlar.job" }}
{{- $command := index . 1 }}
{{- $events := index . 2 }}
{{- $arguments := last . }}
{{- with first . }}
{{- $name := include "ashlar.name" . }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $command }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    {{- if .Values.autoscaling.enabled }}
    helm.sh/hook-weight: "1000000"
    {{- end }}
spec:
  {{- if .Values.autoscaling.enabled }}
  # The autoscaler pauses for this job, so a job whose pod cannot start must not last.
  activeDeadlineSeconds: 600
  {{- end }}
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    metadata: {{- include "ashlar.managerMetadata" (list . $command) | nindent 6 }}
    spec:
      {{- include "ashlar.podFields" . | nindent 6 }}
      {{- /* An account that the chart creates may not exist yet when a hook runs. */}}
      {{- if and .Values.serviceAccount.name (not .Values.serviceAccount.create) }}
      serviceAccountName: {{ quote .Values.serviceAccount.name }}
      {{- end }}
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
        - name: {{ $command }}
          image: {{ include "ashlar.image" . | quote }}
          {{- include "ashlar.containerFields" . | nindent 10 }}
          command: [ashlar, pod, {{ $command }}, {{ include "ashlar.releaseOptions" . }}]
          args: {{ compact $arguments | toStrings | toJson }}
          env:
            - {name: RECORD, value: /record}
            {{- include "ashlar.managerVariables" . | nindent 12 }}
          resources: {{- toYaml .Values.scaling.resources | nindent 12 }}
          volumeMounts:
            - {name: record, mountPath: /record, readOnly: true}
            {{- include "ashlar.tlsMount" . | nindent 12 }}
      volumes:
        {{- include "ashlar.recordVolume" . | nindent 8 }}
        {{- /* Argo CD runs the hooks of an upgrade before the first sync too, which may be what creates the certificates. */}}
        {{- include "ashlar.tlsVolume" (list . true 1) | nindent 8 }}
{{- end }}
{{- end }}
