repair_test = executable('repair_test',
  'bucket_tree_test.cc', 'difference_test.cc', 'exchange_responder_test.cc', 'partition_schedule_test.cc', 'purge_proofs_test.cc',
  'range_hashes_test.cc', 'tree_codec_test.cc',
  dependencies: [test_cluster, gtest])
test('unit repair', repair_test, suite: 'unit', protocol: 'gtest', timeout: 120)
