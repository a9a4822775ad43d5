balance_test_needs = declare_dependency(include_directories: include_directories('../../contract'),
  dependencies: [test_cluster, plugin_cores['partitioner/equal_partitions'], plugin_cores['partitioner/hash_ring'],
    plugin_cores['partitioner/ordered'], plugin_cores['replicator/simple'], gtest])
test('unit balance', executable('balance_test', 'capacity_advice_test.cc', 'capacity_resources_test.cc',
  'copy_bytes_test.cc', 'cut_ring_test.cc', 'data_spread_test.cc',
  'joining_test.cc', 'load_plan_test.cc', 'lost_members_test.cc', 'ownership_change_test.cc', 'quorum_search_test.cc', 'racks_test.cc',
  'ring_changes_test.cc', 'ring_plan_test.cc', 'early_copies_test.cc', 'receive_rate_test.cc',
  dependencies: balance_test_needs), suite: 'unit', protocol: 'gtest', timeout: 300)
# These simulate a year of node replacements, and a node failure at every stage of a rebalancing.
test('sim membership changes', executable('membership_changes_test', 'coming_and_going_test.cc', 'way_out_test.cc',
  dependencies: balance_test_needs), suite: 'sim', protocol: 'gtest', timeout: 1200, priority: 1)
