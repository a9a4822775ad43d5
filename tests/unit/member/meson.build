member_test_includes = include_directories('../../sim', '../../../kernel/core')
member_test_needs = [kernel, plugin_cores['failure_detector/heartbeat'], plugin_cores['failure_detector/phi_accrual'],
  plugin_cores['failure_detector/swim'], gtest]
gossip_cluster = files('gossip_cluster.cc', 'large_cluster.cc')
member_test = executable('member_test',
  'clocks_test.cc', 'compatibility_test.cc', 'detectors_test.cc', 'down_verdict_test.cc',
  'gossip_test.cc', 'large_cluster_test.cc', 'lies_test.cc', 'liveness_test.cc', 'probes_test.cc', gossip_cluster,
  include_directories: member_test_includes, dependencies: member_test_needs)
test('unit member', member_test, suite: 'unit', protocol: 'gtest', timeout: 120)
executable('gossip_scale', 'gossip_scale.cc', gossip_cluster, include_directories: member_test_includes, dependencies: member_test_needs)
