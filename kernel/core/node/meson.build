kernel_sources += files(
  'address_book.cc', 'common_tables.cc', 'components.cc', 'disk_verdict.cc', 'entry_joiner.cc', 'first_start.cc', 'identity_check.cc',
  'initial_self.cc', 'member_report.cc',
  'messages.cc', 'modules.cc', 'node.cc', 'older_copy.cc', 'proven_names.cc', 'quarantine.cc', 'readable_state.cc', 'remembered_identity.cc', 'saved_hash_trees.cc', 'timers.cc',
  'watermark.cc', 'watermark_writer.cc',
)
