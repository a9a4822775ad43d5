kernel_sources += files('hot_key.cc', 'key_groups.cc', 'machines.cc', 'partition_loads.cc', 'placement.cc', 'rack_plan.cc', 'replicators.cc', 'shares.cc', 'table_rules.cc', 'topology.cc')
