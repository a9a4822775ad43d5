plugin_sources = files('equal_partitions.cc', 'even_out.cc', 'holdings.cc', 'layout.cc', 'runs.cc', 'neighbours.cc', 'quota.cc', 'rack_walks.cc', 'shift.cc')
