crdt_unit = executable('unit_crdt',
  'counter_test.cc',
  'entry_test.cc',
  'laws_test.cc',
  'map_test.cc',
  'operation_test.cc',
  'register_test.cc',
  'set_test.cc',
  include_directories: include_directories('../../../../sim', '../../../../../kernel/core'),
  dependencies: [plugin_cores['conflict_resolver/crdt'], gtest])
test('unit crdt', crdt_unit, suite: 'unit', protocol: 'gtest', timeout: 120)
