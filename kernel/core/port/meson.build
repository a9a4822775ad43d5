kernel_sources += files('admin_calls.cc')
