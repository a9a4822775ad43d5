kit_test = executable('unit_kit', 'context_test.cc', 'entry_test.cc', 'setting_test.cc', dependencies: [interfaces, gtest])
test('unit kit', kit_test, suite: 'unit', protocol: 'gtest')
