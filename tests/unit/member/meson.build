member_test = executable('member_test',
  'clocks_test.cc', 'compatibility_test.cc', 'detectors_test.cc', 'down_verdict_test.cc', 'gossip_cluster.cc',
  'gossip_test.cc', 'lies_test.cc', 'liveness_test.cc', 'probes_test.cc',
  include_directories: include_directories('../../sim', '../../../kernel/core'),
  dependencies: [kernel, plugin_cores['failure_detector/heartbeat'],
    plugin_cores['failure_detector/phi_accrual'], plugin_cores['failure_detector/swim'], gtest])
test('unit member', member_test, suite: 'unit', protocol: 'gtest', timeout: 120)
