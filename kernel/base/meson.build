kernel_sources += files('deadlines.cc', 'pace.cc', 'repeats.cc', 'token_ranges.cc')
