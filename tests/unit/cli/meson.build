cli_tests = executable('cli_test', 'autoscale_machines_test.cc', 'autoscale_memory_test.cc', 'autoscale_releases_test.cc', 'autoscale_test.cc',
  'arguments_test.cc', 'backup_clusters_test.cc', 'backup_place_test.cc', 'backup_test.cc', 'bench_test.cc', 'control_test.cc', 'copies_test.cc', 'csv_layout_test.cc', 'csv_test.cc', 'doctor_test.cc',
  'forms_test.cc', 'help_test.cc', 'import_state_test.cc', 'keys_test.cc', 'json_records_test.cc', 'lines_test.cc', 'merging_test.cc', 'operation_test.cc',
  'output_file_test.cc', 'playground_load_test.cc', 'playground_test.cc', 'process_test.cc', 'readers_test.cc', 'side_by_side_test.cc', 'source_text_test.cc', 'status_nodes_test.cc', 'table_settings_test.cc',
  'whole_machines_test.cc', 'etcd_protocol_test.cc', 'share_test.cc', 'cluster_tokens_test.cc', 'pod_lifecycle_test.cc', 'pod_scale_test.cc',
  'damaged_input_test.cc', 'autoscale_claims_test.cc',
  link_with: cli_grammar, dependencies: [cli, gtest], override_options: large_units)
test('unit cli', cli_tests, suite: 'unit', protocol: 'gtest')
test('sim mirror', executable('mirror_test', 'mirror_model.cc', 'mirror_test.cc', dependencies: [cli, gtest]),
  suite: 'sim', protocol: 'gtest', timeout: 600)
