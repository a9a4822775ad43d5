{{- if include "ashlar.enabled" . }}
{{- include "ashlar.guards" . }}
{{- $name := include "ashlar.name" . }}
{{- $tls := include "ashlar.tls" . }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty $tls) }}
{{- $wait := int .Values.rollout.safeStopWaitSeconds -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
  # If a parent chart gives this chart an alias, .Chart.Name is that alias.
  annotations: {ashlar/chart: {{ quote .Chart.Name }}}
spec:
  serviceName: {{ $name }}
  {{- with include "ashlar.podCount" . }}
  replicas: {{ . }}
  {{- end }}
  # The pods must start in parallel, because none is ready until all of them have formed the first ring.
  podManagementPolicy: Parallel
  updateStrategy:
    type: {{ .Values.rollout.strategy }}
    {{- if eq .Values.rollout.strategy "RollingUpdate" }}
    # Without this, a broken pod that is deleted during a rollout may come back with the same old specification.
    rollingUpdate: {partition: 0}
    {{- end }}
  minReadySeconds: {{ int .Values.rollout.stableSeconds }}
  selector:
    matchLabels: {{- include "ashlar.nodeLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "ashlar.nodeLabels" . | fromYaml) (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        ashlar/waits-for-quorum: {{ gt $wait 0 | quote }}
        kubectl.kubernetes.io/default-container: ashlar
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "ashlar.podFields" . | nindent 6 }}
      {{- include "ashlar.accountFields" (include "ashlar.account" .) | nindent 6 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add $wait 90 }}
      affinity:
        {{- with .Values.nodeAffinity }}
        nodeAffinity: {{- toYaml . | nindent 10 }}
        {{- end }}
        podAntiAffinity:
          {{- $term := dict "topologyKey" .Values.antiAffinity.topologyKey "labelSelector" (dict "matchLabels" (include "ashlar.nodeLabels" . | fromYaml)) }}
          {{- if eq .Values.antiAffinity.mode "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: {{- list $term | toYaml | nindent 12 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: {{- list (dict "weight" 100 "podAffinityTerm" $term) | toYaml | nindent 12 }}
          {{- end }}
      {{- if or .Values.zones.enabled .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- if .Values.zones.enabled }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "ashlar.nodeLabels" . | nindent 14 }}
        {{- end }}
        {{- with .Values.topologySpreadConstraints }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
      {{- with .Values.initContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: ashlar
          image: {{ include "ashlar.image" . | quote }}
          {{- include "ashlar.containerFields" . | nindent 10 }}
          command: [ashlar, pod, run, {{ include "ashlar.releaseOptions" . }},
            {{- if .Values.scaling.automatic }} --join,{{ end }}
            {{- if .Values.zones.enabled }} --zone-from, {{ .Values.zones.source }},{{ end }} "--"]
          args: [entrypoint, ashlard]
          env: {{- include "ashlar.nodeVariables" . | nindent 12 }}
          ports:
            - {name: clients, containerPort: 7311}
            - {name: admin, containerPort: 7312}
            - {name: peers, containerPort: 7313}
            - {name: background, containerPort: 7314}
            - {name: http, containerPort: 7315}
            {{- if include "ashlar.api" . }}
            - {name: api, containerPort: 7316}
            {{- end }}
          # A node that has left the cluster would still pass the readiness probe, so this probe holds its pod back until `ashlar pod run` admits it.
          startupProbe:
            exec: {command: [sh, -c, 'test -e "$SCRATCH/admitted"']}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2147483647
          livenessProbe:
            httpGet: {path: /health, port: http, scheme: {{ $scheme }}}
            timeoutSeconds: 5
            failureThreshold: 6
            # A node that hangs is restarted without the long wait for a safe stop.
            terminationGracePeriodSeconds: 30
          # A rollout goes on to the next pod only when this one has been rebuilt and has received the writes that it missed.
          readinessProbe:
            httpGet: {path: /caught-up, port: http, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
          {{- if $wait }}
          lifecycle:
            preStop:
              exec:
                # The output of a hook would not reach the container's log.
                command: [ashlar, pod, stop, {{ include "ashlar.releaseOptions" . }}, --log, /proc/1/fd/1, --wait-seconds, {{ quote $wait }}]
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/ashlar}
            - {name: chart, mountPath: /chart}
            - {name: record, mountPath: /record, readOnly: true}
            - {name: ashlar-account, mountPath: /account, readOnly: true}
            {{- include "ashlar.tlsMount" . | nindent 12 }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- with .Values.sidecars }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
        # This is in memory, because the cluster autoscaler does not evict a pod whose emptyDir is on a disk.
        - {name: chart, emptyDir: {medium: Memory, sizeLimit: 4Mi}}
        {{- include "ashlar.recordVolume" . | nindent 8 }}
        {{- include "ashlar.accountVolume" . | nindent 8 }}
        {{- include "ashlar.tlsVolume" (list . false (include "ashlar.mostPods" .)) | nindent 8 }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ quote .Values.storage.size }}}}
{{- end }}
