# The plugins' tests share this program, except for those in programs that replace operator new: unit_resolvers and unit_lsm.
plugin_unit_deps = [gtest]
foreach name : ['conflict_resolver/crdt', 'failure_detector/heartbeat', 'failure_detector/phi_accrual', 'failure_detector/swim',
    'partitioner/equal_partitions', 'partitioner/hash_ring', 'partitioner/ordered']
  plugin_unit_deps += plugin_cores[name]
endforeach
test('unit plugins', executable('unit_plugins',
  'conflict_resolver/crdt/counter_test.cc', 'conflict_resolver/crdt/entry_test.cc', 'conflict_resolver/crdt/laws_test.cc',
  'conflict_resolver/crdt/map_test.cc', 'conflict_resolver/crdt/operation_test.cc', 'conflict_resolver/crdt/register_test.cc',
  'conflict_resolver/crdt/set_test.cc',
  'failure_detector/heartbeat_test.cc', 'failure_detector/phi_accrual_test.cc', 'failure_detector/swim_test.cc',
  'failure_detector/testimony_test.cc',
  'partitioner/equal_partitions_test.cc', 'partitioner/hash_ring_test.cc', 'partitioner/ordered_test.cc',
  include_directories: include_directories('../../contract', '../../sim', '../../../kernel', '../../../kernel/core'), dependencies: plugin_unit_deps),
  suite: 'unit', protocol: 'gtest', timeout: 120)
subdir('conflict_resolver')
subdir('storage_engine')
