# One suite for every storage engine, through its descriptor. ASHLAR_DEEP=1 makes the searches longer,
# ASHLAR_BRIEF=1 shorter.
engine_suite = executable('engine_suite',
  'basics_test.cc', 'checkpoint_test.cc', 'crash_test.cc', 'damage_test.cc', 'engine_test.cc', 'fault_test.cc', 'model_test.cc', 'plain_log.cc', 'engines.cc', 'resolver_test.cc', 'retire_test.cc', 'rig.cc', 'scan_test.cc', 'script.cc', 'settings.cc', 'slot_entry.cc', 'suite_test.cc', 'threads_test.cc', 'witness.cc', 'works_test.cc', '../main.cc', 'space_test.cc',
  'cost_test.cc', 'many_tables_test.cc', 'read_error_test.cc', 'load_test.cc',
  dependencies: [all_static_plugins, plugin_cores['storage_engine/memory'], plugin_cores['storage_engine/lsm'], faulty_disk, gtest, threads],
  include_directories: include_directories('../../..'), cpp_pch: 'pch/gtest_and_contract.h',
  override_options: large_units, install: true, install_dir: suite_dir)
test('contract engine', engine_suite, suite: 'contract', protocol: 'gtest', timeout: 300)
# The loop and the lanes on real threads: what ThreadSanitizer is for.
test('threads engine', engine_suite, args: ['--gtest_filter=*Threads*'], suite: 'threads', protocol: 'gtest', timeout: 300)
# What the kernel builds on the contract: hash trees, over the same engines. Apart, for the suite above is shipped alone.
engine_sums = executable('engine_sums',
  'engines.cc',
  'plain_log.cc',
  'rig.cc',
  'settings.cc',
  'slot_entry.cc',
  'sums_test.cc',
  include_directories: include_directories('../../unit/repair'),
  dependencies: [kernel, all_static_plugins, plugin_cores['storage_engine/memory'], plugin_cores['storage_engine/lsm'],
    plugin_cores['conflict_resolver/dotted_version_vector'], faulty_disk, gtest, threads])
test('contract sums', engine_sums, suite: 'contract', protocol: 'gtest', timeout: 300)
