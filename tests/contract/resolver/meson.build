# One suite for every conflict resolver, through its descriptor. ASHLAR_DEEP=1 makes the histories more and longer.
resolver_suite = executable('resolver_suite', 'cases.cc', 'duplicates_test.cc', 'history.cc', 'laws_test.cc', 'named_test.cc', 'side_by_side.cc',
  'shared_form_test.cc', '../engine/settings.cc', '../main.cc',
  '../../../kernel/core/tables/deduplicating_resolver.cc', '../../../kernel/core/tables/request_records.cc',
  include_directories: include_directories('..', '../engine'), dependencies: [all_static_plugins, faulty_disk, gtest],
  install: true, install_dir: suite_dir)
test('contract resolver', resolver_suite, suite: 'contract', protocol: 'gtest', timeout: 120)
