kit_test = executable('unit_kit', 'checksum_test.cc', 'context_test.cc', 'entry_test.cc', 'setting_test.cc', 'single_version_test.cc',
  'entry_access_test.cc', dependencies: [interfaces, gtest])
test('unit kit', kit_test, suite: 'unit', protocol: 'gtest')
