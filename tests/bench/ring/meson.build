executable('bench-ring', 'ring_costs.cc', build_by_default: get_option('benchmarks'), dependencies: [operator_modules,
  plugin_cores['partitioner/equal_partitions'], plugin_cores['replicator/simple'], plugin_cores['replicator/datacentre_aware']])
