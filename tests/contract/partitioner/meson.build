# One suite for every partitioner, through its descriptor.
partitioner_suite = executable('partitioner_suite', 'figures_test.cc', 'partitioner_test.cc', '../engine/settings.cc', '../main.cc',
  include_directories: include_directories('..', '../engine'), dependencies: [all_static_plugins, faulty_disk, gtest],
  install: true, install_dir: suite_dir)
test('contract partitioner', partitioner_suite, suite: 'contract', protocol: 'gtest', timeout: 120)
