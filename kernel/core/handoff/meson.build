kernel_sources += files('awaited_hints.cc', 'hint_scan.cc', 'hints.cc', 'missed.cc')
