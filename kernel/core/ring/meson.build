kernel_sources += files('hot_key.cc', 'key_groups.cc', 'machines.cc', 'partition_loads.cc', 'placement.cc', 'preference_lists.cc', 'rack_plan.cc',
  'replicators.cc', 'ring_cache.cc', 'table_rules.cc', 'topology.cc')
