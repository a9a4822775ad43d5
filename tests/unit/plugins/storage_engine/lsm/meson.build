# Apart from what uses it, else the compiler looks through it.
counted_new = static_library('counted_new', 'counted_new.cc', dependencies: plugin_cores['storage_engine/lsm'])
lsm_unit = executable('unit_lsm',
  'engine_test.cc',
  'failing_disk_test.cc',
  'large_entries_test.cc',
  'levels_test.cc',
  'log_test.cc',
  'manifest_test.cc',
  'memtable_test.cc',
  'migration_test.cc',
  'reclaim_test.cc',
  'retirement_test.cc',
  'table_test.cc',
  'wear_test.cc',
  'discarded_block_test.cc',
  'load_test.cc',
  dependencies: [plugin_cores['storage_engine/lsm'], faulty_disk, gtest], link_whole: counted_new)
test('unit lsm', lsm_unit, suite: 'unit', protocol: 'gtest', timeout: 600)
