# Nodes in a cluster of their own, compiled once for all that put a kernel there.
cluster_deps = [operator_modules, faulty_disk,
  plugin_cores['storage_engine/memory'], plugin_cores['conflict_resolver/crdt'],
  plugin_cores['conflict_resolver/dotted_version_vector'], plugin_cores['conflict_resolver/serial'],
  plugin_cores['conflict_resolver/last_write_wins'], plugin_cores['replicator/datacentre_aware']]
test_cluster = declare_dependency(dependencies: cluster_deps, include_directories: include_directories('.'),
  link_with: static_library('test-cluster', 'test_cluster.cc', 'test_node.cc', dependencies: [cluster_deps, gtest]))
