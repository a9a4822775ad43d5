plugin_sources = files('serial.cc')
