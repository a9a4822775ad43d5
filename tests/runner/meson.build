if get_option('b_sanitize') == 'none'
  test('house test names', process_python, args: [files('catalogue_test.py'), meson.project_build_root()], suite: 'house',
    depends: thrift_python, timeout: 120)
  test('house choice of extended checks', process_python, args: files('turns_test.py'), suite: 'house', timeout: 120)
  test('house test summary', process_python, args: files('count_test.py'), suite: 'house', timeout: 120)
endif
