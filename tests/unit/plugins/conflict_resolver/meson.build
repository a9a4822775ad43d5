resolver_unit_deps = [plugin_cores['conflict_resolver/crdt'], plugin_cores['conflict_resolver/dotted_version_vector'], plugin_cores['conflict_resolver/last_write_wins'],
                 plugin_cores['conflict_resolver/vector_clock'], gtest]
# Sanitizers bring an operator new of their own, which cannot be counted. One of ours is compiled apart from what uses it,
# else the compiler looks through it.
resolver_counts = []
if get_option('b_sanitize') == 'none'
  resolver_counts += static_library('resolver_allocations', 'allocations_test.cc', dependencies: resolver_unit_deps,
    include_directories: include_directories('../../../contract/resolver', '../../../sim', '../../../../kernel/core'))
endif
resolver_unit = executable('unit_resolvers',
  'dotted_version_vector_test.cc',
  'last_write_wins_test.cc',
  'tags_test.cc',
  'vector_clock_test.cc',
  '../../../contract/resolver/history.cc',
  '../../../contract/resolver/side_by_side.cc',
  include_directories: include_directories('../../../contract', '../../../contract/resolver', '../../../sim', '../../../../kernel/core'),
  dependencies: resolver_unit_deps, link_whole: resolver_counts)
test('unit resolvers', resolver_unit, suite: 'unit', protocol: 'gtest', timeout: 120)
