kernel_sources += files('background_pace.cc', 'deadlines.cc', 'pace.cc', 'repeats.cc', 'token_ranges.cc')
