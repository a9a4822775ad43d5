# Tests of the contract suites themselves: ashlar-plugin-test is run on plugins written as a third party might write them, and on
# the examples from the template.
template = '..' / '..' / '..' / 'interfaces' / 'template'
others = {}
foreach other : [
    ['engine', 'storage_engine_other', 'engine.cc', []],
    ['engine', 'storage_engine_in_place', 'engine_in_place.cc', []],
    ['engine', 'storage_engine_flawed', 'flawed_engine.cc', []],
    ['engine', 'storage_engine_threaded', 'threaded_engine.cc', []],
    ['resolver', 'conflict_resolver_other', 'resolver.cc', []],
    ['resolver', 'conflict_resolver_replacing', 'resolver.cc', ['-DOTHER_MERGES']],
    ['examples', 'partitioner_by_prefix', template / 'kinds' / 'partitioner.cc', []],
    ['examples', 'replicator_rack_aware', template / 'kinds' / 'replicator.cc', []],
    ['examples', 'failure_detector_fixed_timeout', template / 'plugin.cc', []],
    ['examples', 'conflict_resolver_greatest', template / 'kinds' / 'conflict_resolver.cc', []],
    ['examples', 'storage_engine_sorted_map', template / 'kinds' / 'storage_engine.cc', []],
    ['detector', 'failure_detector_other', 'detector.cc', []],
    ['partitioner', 'partitioner_other', 'partitioner.cc', []],
    ['replicator', 'replicator_other', 'replicator.cc', []],
  ]
  others += {other[0]: others.get(other[0], []) + shared_module(other[1], other[2], name_prefix: '', cpp_args: other[3],
    include_directories: kernel_folders,
    dependencies: [interfaces, faulty_disk, plugin_cores['partitioner/equal_partitions'], plugin_cores['storage_engine/lsm'], plugin_cores['storage_engine/memory']], link_args: '-Wl,--version-script=' + version_script, link_depends: version_script)}
endforeach
foreach kind, modules : others
  test(kind == 'examples' ? 'contract examples' : 'contract suite of ' + kind, house_python, args: [files('suites.py'), kind, plugin_test, modules], suite: 'contract',
    depends: contract_suites, timeout: 600)
endforeach
test('sim plugins of others', house_python, args: [files('suites.py'), 'simulated', ashlar_sim, others['resolver'][0], others['engine'][3]], suite: 'sim',
  timeout: 600)
if get_option('b_sanitize') == 'none'
  test('contract removed rules', house_python, args: [files('removed_rules.py'), plugin_test, meson.project_build_root()], suite: 'contract',
    depends: [contract_suites, plugin_modules], timeout: 900)
  test('contract released engine', house_python, args: [files('released_engine.py'), plugin_test, ashlar_sim], suite: 'contract',
    depends: contract_suites, timeout: 600)
endif
