kernel_sources += files('checkpoint_works.cc', 'checkpoints.cc', 'entry_file.cc', 'merged_replicas.cc')
