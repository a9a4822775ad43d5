{{/* Expands to "yes" if Helm can see the cluster. A list is then never empty, because it has a kind even if it has no items. */}}
{{- define "ashlar.seesCluster" -}}
{{- if lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}yes{{ end -}}
{{- end -}}

{{/*
The StatefulSet's number of pods, or nothing if the field is left out. With autoscaling it is the current number. Leaving the field out is not
the default, because Helm and kubectl reset a field to 1 when it disappears from the manifest.
*/}}
{{- define "ashlar.podCount" -}}
{{- $name := include "ashlar.name" . -}}
{{- if not .Values.autoscaling.enabled -}}
{{ int .Values.replicas }}
{{- else if include "ashlar.seesCluster" . -}}
{{- $count := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) | int -}}
{{- if not $count -}}
{{- /* The pods outlive a StatefulSet that was deleted with --cascade=orphan. One that was just restarting has left only its claim. */ -}}
{{- $count = int .Values.replicas -}}
{{- $pods := (lookup "v1" "Pod" .Release.Namespace "").items | default list -}}
{{- $claims := (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items | default list -}}
{{- range $prefix, $objects := dict (printf "%s-" $name) $pods (printf "data-%s-" $name) $claims -}}
{{- range $objects -}}
{{- if regexMatch (printf "^%s[0-9]+$" $prefix) .metadata.name -}}
{{- $count = max $count (add1 (trimPrefix $prefix .metadata.name | atoi)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ $count }}
{{- end -}}
{{- end -}}

{{/* The largest number of pods that this revision can have. */}}
{{- define "ashlar.mostPods" -}}
{{ max (include "ashlar.podCount" . | int) (ternary .Values.autoscaling.maxReplicas 0 .Values.autoscaling.enabled) }}
{{- end -}}

{{- define "ashlar.guardAutoscaling" -}}
{{- $autoscaling := .Values.autoscaling -}}
{{- $isBlind := not (include "ashlar.seesCluster" .) -}}
{{- if $autoscaling.enabled -}}
{{- if gt (int .Values.replicas) (int $autoscaling.maxReplicas) -}}
{{- fail (printf "replicas is the minimum for autoscaling, but %d exceeds autoscaling.maxReplicas, which is %d" (int .Values.replicas) (int $autoscaling.maxReplicas)) -}}
{{- else if not .Values.scaling.automatic -}}
{{- fail "autoscaling needs scaling.automatic=true, because new pods must join the cluster" -}}
{{- else if and $isBlind (not $autoscaling.omitReplicas) -}}
{{- fail "with autoscaling, the chart must see the current number of pods, which `helm template` and Argo CD cannot. Set autoscaling.omitReplicas=true. For an existing release, first follow \"Use Argo CD or helm template\" in the manual, or Kubernetes resets the number to 1" -}}
{{- end -}}
{{- include "ashlar.guardCertificates" . -}}
{{- else if and $isBlind $autoscaling.omitReplicas -}}
{{- fail "without autoscaling, the number of pods is replicas. Set replicas to the current number of pods, and remove autoscaling.omitReplicas" -}}
{{- end -}}
{{- end -}}

{{/* Fails if the autoscaler could add a pod for which the secret has no certificate. */}}
{{- define "ashlar.guardCertificates" -}}
{{- if .Values.tls.secretName -}}
{{- with (lookup "v1" "Secret" .Release.Namespace .Values.tls.secretName).data -}}
{{- $files := . -}}
{{- range until (int $.Values.autoscaling.maxReplicas) -}}
{{- $file := printf "node-%s-%d.pem" (include "ashlar.name" $) . -}}
{{- if not (hasKey $files $file) -}}
{{- fail (printf "the secret %s has no %s. Issue a certificate for every pod up to autoscaling.maxReplicas, which is %d" $.Values.tls.secretName $file (int $.Values.autoscaling.maxReplicas)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
