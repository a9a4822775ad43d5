# One node on this machine, as a developer or a small service wants it. Everything not named here has its default;
# ashlar.yaml beside this file shows them all.
cluster:
  name: small

node:
  name: node1
  data_directory: /var/lib/ashlar
  datacentre: home
  rack: shelf1

# By default, clients and operators connect from this machine only; the container image has addresses of its own.
# Nothing is encrypted or authenticated without certificates (security.mode).
# listen:
#   clients: 127.0.0.1:7311
#   admin: 127.0.0.1:7312

# An acknowledged write is on the disk. `interval` is faster and may lose the last second to a power cut.
sync:
  mode: always

# One line each swaps a part; on a directory that holds data they are refused by name.
partitioner:
  use: equal_partitions
storage_engine:
  use: lsm
conflict_resolver:
  use: dotted_version_vector
