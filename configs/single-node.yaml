# A single node, for development or a small service. Settings that are not listed here keep their defaults, which
# ashlar.yaml in this directory shows.
cluster:
  name: small

node:
  name: node1
  data_directory: /var/lib/ashlar
  datacentre: home
  rack: shelf1

# By default the node accepts connections only from this machine. The container image chooses its own addresses.
# Traffic is neither encrypted nor authenticated unless you enable TLS (security.mode).
# listen:
#   clients: 127.0.0.1:7311
#   admin: 127.0.0.1:7312

# Writes are synced to disk before they are acknowledged. `interval` is faster, but a power failure can then lose the
# last second of writes.
sync:
  mode: always

# Each `use` selects a plugin. Once the node has data, it refuses to start with another partitioner or storage engine.
partitioner:
  use: equal_partitions
storage_engine:
  use: lsm
conflict_resolver:
  use: dotted_version_vector
