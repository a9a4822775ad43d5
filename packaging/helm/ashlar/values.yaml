image:
  # Build the image with packaging/container/build and push it to your registry.
  repository: ashlar
  # The default is the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of nodes. They all found the cluster. A node that you add later waits for `ashlar cluster plan --join`.
replicas: 3

# The cluster.name setting. It cannot be changed later, and must match the node certificates.
clusterName: ashlar

# Further node settings, by the names that `ashlard --explain` lists. A change restarts the pods one at a time. For example:
#   log.level: debug
#   storage_engine.lsm.block_cache_bytes: 1 GiB
settings: {}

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

nodeSelector: {}
tolerations: []
podAnnotations: {}
priorityClassName: ""

rollout:
  # With OnDelete, Kubernetes leaves the restarts to you, for example to `ashlar cluster rolling-restart`.
  strategy: RollingUpdate
  # How long a terminating pod waits until it is safe to stop. After that it stops anyway. 0 disables the wait.
  safeStopWaitSeconds: 120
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
