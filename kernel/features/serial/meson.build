feature_sources += files(
  'counter.cc', 'forgotten_ids.cc', 'key_changes.cc', 'messages.cc', 'promises.cc', 'record_history.cc', 'request_log.cc', 'serial_leader.cc',
  'serial_owner.cc', 'serial_round.cc', 'serial_router.cc', 'serial_tables.cc', 'serial_handover.cc',
)
