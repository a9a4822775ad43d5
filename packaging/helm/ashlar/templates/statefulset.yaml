{{- $name := include "ashlar.name" . }}
{{- $tls := include "ashlar.tls" . }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty $tls) }}
{{- $wait := int .Values.rollout.safeStopWaitSeconds -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "ashlar.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ int .Values.replicas }}
  # No pod is ready until all of them have formed the first ring.
  podManagementPolicy: Parallel
  updateStrategy: {type: {{ .Values.rollout.strategy }}}
  minReadySeconds: {{ int .Values.rollout.stableSeconds }}
  selector:
    matchLabels: {{- include "ashlar.nodeLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "ashlar.nodeLabels" . | nindent 8 }}
      annotations:
        checksum/settings: {{ toJson .Values.settings | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "ashlar.podFields" . | nindent 6 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add $wait 90 }}
      affinity:
        podAntiAffinity:
          {{- $term := dict "topologyKey" .Values.antiAffinity.topologyKey "labelSelector" (dict "matchLabels" (include "ashlar.nodeLabels" . | fromYaml)) }}
          {{- if eq .Values.antiAffinity.mode "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: {{- list $term | toYaml | nindent 12 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: {{- list (dict "weight" 100 "podAffinityTerm" $term) | toYaml | nindent 12 }}
          {{- end }}
      containers:
        - name: ashlar
          image: {{ include "ashlar.image" . | quote }}
          {{- include "ashlar.containerFields" . | nindent 10 }}
          envFrom: [{configMapRef: {name: {{ $name }}}}]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ASHLAR_NODE_NAME, value: $(POD)}
            - {name: ASHLAR_LISTEN_ADVERTISE, value: "$(POD).{{ include "ashlar.domain" . }}:7311"}
            {{- if .Values.tls.secretName }}
            - {name: ASHLAR_SECURITY_BUNDLE, value: /tls/node-$(POD).pem}
            {{- else if $tls }}
            - {name: ASHLAR_SECURITY_CERTIFICATE, value: /tls/$(POD)/tls.crt}
            - {name: ASHLAR_SECURITY_KEY, value: /tls/$(POD)/tls.key}
            - {name: ASHLAR_SECURITY_AUTHORITY, value: /tls/ca.crt}
            {{- end }}
          ports:
            - {name: clients, containerPort: 7311}
            - {name: admin, containerPort: 7312}
            - {name: peers, containerPort: 7313}
            - {name: background, containerPort: 7314}
            - {name: http, containerPort: 7315}
          livenessProbe:
            httpGet: {path: /health, port: http, scheme: {{ $scheme }}}
            timeoutSeconds: 5
            failureThreshold: 6
          # A rollout goes on to the next pod only when this one has been rebuilt and has received the writes that it missed.
          readinessProbe:
            httpGet: {path: /caught-up, port: http, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
          {{- if $wait }}
          lifecycle:
            preStop:
              exec:
                command: [sh, -c, 'ashlar node safe-to-stop "$POD" --wait {{ $wait }}s']
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/ashlar}
            {{- if $tls }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
      {{- if .Values.tls.secretName }}
      volumes:
        - name: tls
          secret: {secretName: {{ quote .Values.tls.secretName }}, defaultMode: 0440}
      {{- else if $tls }}
      volumes:
        - name: tls
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: {{ quote .Values.tls.caConfigMap }}, items: [{key: ca.crt, path: ca.crt}]}
              {{- range until (int .Values.replicas) }}
              {{- $pod := printf "%s-%d" $name . }}
              # A missing secret must keep only its own pod from starting.
              - secret:
                  name: {{ $pod }}-tls
                  optional: true
                  items: [{key: tls.crt, path: {{ $pod }}/tls.crt}, {key: tls.key, path: {{ $pod }}/tls.key}]
              {{- end }}
      {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ quote .Values.storage.size }}}}
