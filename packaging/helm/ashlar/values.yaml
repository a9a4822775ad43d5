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
  # The default is the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of nodes.
replicas: 3

scaling:
  # New pods join the cluster, and nodes are decommissioned before a lower value of `replicas` deletes their pods. With false, you plan
  # these changes yourself, and the chart only refuses to delete a pod that holds data.
  automatic: true
  # Annotations and resources for the jobs that run when `replicas` is lowered, and before every rollback. The jobs also get the nodes'
  # podLabels.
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
  # Where a pod finds the label topology.kubernetes.io/zone. With "node", an init container reads it from the API server, for which the
  # chart creates a ClusterRole. "podLabel" needs neither, but requires Kubernetes 1.35.
  source: node
  # The image of that init container, which must have sh and curl.
  image: curlimages/curl:8.11.1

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
  # The default is 30 days.
  safeStopWaitSeconds: 2592000
  # How long a new pod must stay ready before the next one is stopped, so that a version that crashes reaches only one pod.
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
