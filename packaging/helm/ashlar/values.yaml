# A parent chart can use this as the condition of its dependency. With false, the chart creates nothing.
enabled: true

# The name of the StatefulSet, with which the names of all other objects begin. The default is derived from the name of the release.
# It cannot be changed later. A parent chart that contains this one under several aliases must give each a different name.
fullnameOverride: ""
# Labels for all objects and pods.
commonLabels: {}

image:
  # Build the image with packaging/container/build and push it to your registry.
  repository: ashlar
  # The default is the chart's version. The image must be of 0.16.0 or later.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of nodes. With autoscaling, it is the minimum.
replicas: 3

autoscaling:
  # Deploys an autoscaler that adds and removes pods as the load changes. It deletes the volumes of the nodes that it has decommissioned.
  enabled: false
  # With TLS, every pod up to this number needs a certificate.
  maxReplicas: 9
  # The target utilisation of a node, in percent.
  targetLoad: 60
  # How long the cluster must have too few or too many nodes before the autoscaler acts.
  scaleUpAfter: 3m
  scaleDownAfter: 30m
  # Further options of `ashlar cluster autoscale`, such as [--target-requests, "5000"] or [--dry-run].
  extraArgs: []
  # For `helm template` and Argo CD, which cannot see the current number of pods: leave that number out of the StatefulSet. In an existing
  # release this needs a preparation, which the manual describes under "Use Argo CD or helm template".
  omitReplicas: false

scaling:
  # New pods join the cluster, and nodes are decommissioned before a lower value of `replicas` deletes their pods. With false, you plan
  # these changes yourself, and the chart only refuses to delete a pod that holds data.
  automatic: true
  # Annotations and resources for the autoscaler, and for the jobs that run before upgrades and rollbacks. These pods
  # also get the nodes' podLabels.
  podAnnotations: {}
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 256Mi}

# The cluster.name setting. It cannot be changed later, and must match the node certificates.
clusterName: ashlar

# Further node settings, by the names that `ashlard --explain` lists. A change restarts the pods one at a time. For example:
#   log.level: debug
#   storage_engine.lsm.block_cache_bytes: 1 GiB
settings: {}

# An upgrade alone cannot change the size or the class. The manual describes how to expand the volumes.
storage:
  size: 100Gi
  # The default is the Kubernetes cluster's default storage class.
  className: ""

resources:
  requests: {cpu: 1, memory: 2Gi}
  limits: {memory: 2Gi}

antiAffinity:
  # "required" never schedules two nodes in one topology domain. "preferred" does so if there is no other room, as in a test cluster.
  mode: required
  topologyKey: kubernetes.io/hostname

zones:
  # Spreads the pods evenly over the zones, and makes each zone a rack, so that the replicas of a key are in different zones.
  enabled: false
  # Where a pod finds the label topology.kubernetes.io/zone. With "node", it reads the label from the API server, for which the chart
  # creates a ClusterRole. "podLabel" needs no such role, but requires Kubernetes 1.35.
  source: node

nodeSelector: {}
tolerations: []
nodeAffinity: {}
topologySpreadConstraints: []
podLabels: {}
podAnnotations: {}
priorityClassName: ""

serviceAccount:
  # Whether the chart creates the account. It always does so if `zones` needs an account and `name` is empty.
  create: false
  # The account of the nodes and the backup job. The default is the one that the chart creates, or else the namespace's default account.
  # The chart allows it to read the StatefulSet and the namespace.
  name: ""
  annotations: {}

# The security contexts of all pods and containers. Set a field to null to remove it, as OpenShift requires for the three IDs.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}

# Additions to the nodes' pods, in the Kubernetes format. The variables and the mounts are for the node's container.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
# These containers stop as soon as the pod begins to terminate, although its node may serve for much longer. List a proxy or a log shipper
# under initContainers instead, with `restartPolicy: Always` (Kubernetes 1.29 or later).
sidecars: []

# The service NAME-client, whose host name has the addresses of the ready pods.
service:
  labels: {}
  annotations: {}

# The HTTP API, on port 7316 of the pods and of both services. Its clients need a token from `ashlar token create`.
api:
  enabled: false

# A NetworkPolicy that reserves the ports 7313 and 7314 for the release's own pods. Each list names who else may use a port, in the format of a
# rule's `from`. An empty list admits everybody, even if another policy does not.
networkPolicy:
  enabled: false
  clients: []
  admin: []
  # The port for metrics, health checks and the console.
  http: []
  api: []

# A PodMonitor for the Prometheus Operator. Its targets have the job name `ashlar`, which the alert rules require.
podMonitor:
  enabled: false
  # The labels by which your Prometheus selects monitors.
  labels: {}
  interval: 30s
  # With TLS: a secret with the files of a client directory, as written by `ashlar cert client`.
  tlsSecretName: ""

rollout:
  # With OnDelete, Kubernetes leaves the restarts to you, for example to `ashlar cluster rolling-restart`.
  strategy: RollingUpdate
  # How long a terminating pod waits until it is safe to stop. After that it stops even if this costs the quorum. 0 disables the wait.
  # Keep it well below the grace period of the machines, or Karpenter ignores the disruption budget. The default is six hours.
  safeStopWaitSeconds: 21600
  # How long a new pod must stay ready before the next one is stopped, so that a version that crashes reaches only one pod.
  # Kubernetes before 1.34 may ignore this value.
  stableSeconds: 30

disruptionBudget:
  enabled: true

# Set either secretName or caConfigMap to require TLS on all ports.
tls:
  # A secret with one file node-POD.pem for each pod, as written by `ashlar cert node`.
  secretName: ""
  # A ConfigMap with the cluster's CA in ca.crt. Each pod then needs a secret POD-tls with tls.crt and tls.key, as written by cert-manager.
  caConfigMap: ""

backup:
  enabled: false
  schedule: "0 2 * * *"
  # An existing PersistentVolumeClaim that receives the backups. Leave it empty if `env` sets the commands for an object store.
  claimName: ""
  # The options of `ashlar backup prune`.
  keep: [--keep-daily, "7", --keep-weekly, "4"]
  # With TLS: a secret with the files of a client directory, as written by `ashlar cert client`.
  tlsSecretName: ""
  # Further environment variables in the Kubernetes format, such as ASHLAR_BACKUP_TO_COMMAND.
  env: []
  # An image that also contains the programs that those commands run. The default is the nodes' image.
  image: ""
  resources: {}
  # An existing account for the job alone, such as one with a cloud's workload identity. The default is the nodes' account.
  serviceAccountName: ""
  podLabels: {}
  podAnnotations: {}
  extraVolumes: []
  extraVolumeMounts: []
