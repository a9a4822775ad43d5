{{- if and (include "ashlar.enabled" .) .Values.backup.enabled }}
{{- $backup := .Values.backup }}
{{- if not (or $backup.claimName $backup.env) }}
{{- fail "backups need a destination: set backup.claimName, or the commands for an object store in backup.env" }}
{{- end }}
{{- if and (include "ashlar.tls" .) (not $backup.tlsSecretName) }}
{{- fail "with TLS the backup job needs a client certificate: set backup.tlsSecretName" }}
{{- end -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "ashlar.name" . }}-backup
  labels: {{- include "ashlar.labels" . | nindent 4 }}
spec:
  schedule: {{ quote $backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {{- include "ashlar.labelsWith" (list . (dict "app.kubernetes.io/component" "backup") $backup.podLabels) | nindent 12 }}
          {{- with $backup.podAnnotations }}
          annotations: {{- toYaml . | nindent 12 }}
          {{- end }}
        spec:
          {{- include "ashlar.podFields" . | nindent 10 }}
          {{- include "ashlar.accountFields" ($backup.serviceAccountName | default (include "ashlar.account" .)) | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: backup
              image: {{ $backup.image | default (include "ashlar.image" .) | quote }}
              {{- include "ashlar.containerFields" . | nindent 14 }}
              # Prune even after a failed backup, because otherwise a full disk would stay full.
              command: [sh, -c, 'ashlar backup create; created=$?; ashlar backup prune "$@" && exit $created', backup]
              args: {{ toStrings $backup.keep | toJson }}
              env:
                - {name: ASHLAR_ENDPOINTS, value: {{ include "ashlar.addresses" (list . 7311) | quote }}}
                - {name: ASHLAR_ADMIN, value: {{ include "ashlar.addresses" (list . 7312) | quote }}}
                {{- if $backup.claimName }}
                - {name: ASHLAR_BACKUP_DIRECTORY, value: /backup/{{ include "ashlar.name" . }}}
                {{- end }}
                {{- if $backup.tlsSecretName }}
                - {name: ASHLAR_TLS_DIR, value: /tls}
                {{- end }}
                {{- with $backup.env }}{{ toYaml . | nindent 16 }}{{ end }}
              resources: {{- toYaml $backup.resources | nindent 16 }}
              volumeMounts:
                - {name: scratch, mountPath: /tmp}
                {{- if $backup.claimName }}
                - {name: backup, mountPath: /backup}
                {{- end }}
                {{- if $backup.tlsSecretName }}
                - {name: tls, mountPath: /tls, readOnly: true}
                {{- end }}
                {{- with $backup.extraVolumeMounts }}{{ toYaml . | nindent 16 }}{{ end }}
          volumes:
            - {name: scratch, emptyDir: {}}
            {{- if $backup.claimName }}
            - {name: backup, persistentVolumeClaim: {claimName: {{ quote $backup.claimName }}}}
            {{- end }}
            {{- if $backup.tlsSecretName }}
            - {name: tls, secret: {secretName: {{ quote $backup.tlsSecretName }}, defaultMode: 0440}}
            {{- end }}
            {{- with $backup.extraVolumes }}{{ toYaml . | nindent 12 }}{{ end }}
{{- end }}
