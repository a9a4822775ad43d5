test('unit consensus', executable('consensus_test',
  'acceptor_test.cc', 'ballot_round_test.cc', 'consensus_cluster.cc', 'formation_test.cc', 'large_cluster_test.cc',
  'late_test.cc', 'node_replacement_test.cc', 'recovery_test.cc', 'seeds_test.cc', 'voting_test.cc',
  dependencies: [kernel, faulty_disk, gtest]), suite: 'unit', protocol: 'gtest', timeout: 120)
