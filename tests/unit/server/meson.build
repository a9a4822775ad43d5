server_test = executable('server_test', 'console/console_test.cc', 'http/http_server_test.cc', 'main/startup_report_test.cc',
  'monitoring/metrics_test.cc', 'offline/hand_over_test.cc', 'status/cluster_health_test.cc', 'systemd/service_manager_test.cc',
  include_directories: include_directories('../host'), dependencies: [server, gtest])
test('unit server', server_test, suite: ['unit', 'threads'], protocol: 'gtest', timeout: 120)
test('unit slow log', executable('slow_log_test', 'slow_log/slow_log_test.cc', dependencies: [operator_modules, gtest]),
  suite: 'unit', protocol: 'gtest')
test('unit engine conversion', executable('engine_conversion_test', 'offline/engine_conversion_test.cc', '../../contract/engine/plain_log.cc',
  include_directories: include_directories('../../contract/engine'),
  dependencies: [server, all_static_plugins, plugin_cores['storage_engine/memory'], faulty_disk, gtest]),
  suite: 'unit', protocol: 'gtest', timeout: 120)
test('unit mirror targets', executable('mirror_targets_test', 'mirrors/mirrors_test.cc', dependencies: [test_cluster, gtest]),
  suite: 'unit', protocol: 'gtest')
