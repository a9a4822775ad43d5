# The tests of the host's ports and logs are here too, because they need the same headers and libraries.
server_test = executable('server_test', 'console/console_test.cc', 'http/http_server_test.cc', 'http_api/api_codec_test.cc',
  'main/startup_report_test.cc',
  'monitoring/metrics_test.cc', 'offline/hand_over_test.cc', 'status/cluster_health_test.cc', 'systemd/service_manager_test.cc',
  host_tests_with_threads, include_directories: include_directories('../host', '../host/thrift'), dependencies: [server, cli, gtest])
test('unit server', server_test, suite: ['unit', 'threads'], protocol: 'gtest', timeout: 300)
test('unit server logic', executable('server_logic_test', 'tokens/tokens_test.cc', 'offline/engine_conversion_test.cc',
  '../../contract/engine/plain_log.cc', include_directories: include_directories('../../contract/engine'),
  dependencies: [server, test_cluster, all_static_plugins, faulty_disk, gtest]), suite: 'unit', protocol: 'gtest', timeout: 120)
