server_test = executable('server_test', 'console/console_test.cc', 'http/http_server_test.cc', 'main/startup_report_test.cc',
  'monitoring/metrics_test.cc', 'offline/hand_over_test.cc', 'status/cluster_health_test.cc', 'systemd/service_manager_test.cc',
  include_directories: include_directories('../host'), dependencies: [server, gtest])
test('unit server', server_test, suite: ['unit', 'threads'], protocol: 'gtest', timeout: 120)
test('unit slow log', executable('slow_log_test', 'slow_log/slow_log_test.cc', dependencies: [operator_modules, gtest]),
  suite: 'unit', protocol: 'gtest')
