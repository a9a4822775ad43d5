repair_test = executable('repair_test',
  'bucket_tree_test.cc', 'difference_test.cc', 'dropped_ranges_test.cc', 'exchange_responder_test.cc', 'partition_schedule_test.cc', 'purge_proofs_test.cc',
  'range_hashes_test.cc', 'saved_trees_test.cc', 'hashing_cost_test.cc', 'random_hashing_test.cc', 'tree_verifier_test.cc',
  'fast_clock_test.cc', 'write_tracking_test.cc', '../../sim/merging.cc', '../../sim/rack.cc', 'compressed_pages_test.cc', 'missing_data_test.cc',
  dependencies: [test_cluster, all_static_plugins, gtest])
test('unit repair', repair_test, suite: 'unit', protocol: 'gtest', timeout: 300)
