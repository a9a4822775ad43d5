# One suite for every failure detector, through its descriptor.
detector_suite = executable('detector_suite', 'evidence_test.cc', 'neighbourhood.cc', 'outages_test.cc', 'promises_test.cc', '../engine/settings.cc', '../main.cc',
  include_directories: include_directories('..', '../engine'), dependencies: [all_static_plugins, faulty_disk, gtest],
  install: true, install_dir: suite_dir)
test('contract detector', detector_suite, suite: 'contract', protocol: 'gtest', timeout: 120)
