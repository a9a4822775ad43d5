kernel_sources += files('codec.cc', 'frame.cc')
