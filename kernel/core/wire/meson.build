kernel_sources += files('codec.cc', 'frame.cc', 'heartbeat_list.cc', 'compressed_lines.cc')
