kernel_sources += files(
  'catalogue.cc', 'deduplicating_resolver.cc', 'entry_check.cc', 'epoch_fence.cc', 'group_commit.cc', 'hint_record.cc', 'hybrid_clock.cc', 'missing_ranges.cc',
  'list_preparation.cc', 'ownership_change.cc', 'past_actors.cc',
  'replica_selection.cc', 'request_records.cc', 'table_usage.cc',
)
