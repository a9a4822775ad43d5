kernel_sources += files('agreed.cc', 'agreed_machines.cc', 'agreed_move.cc', 'changes.cc', 'compact_ring.cc', 'codec.cc', 'fields.cc', 'ledger.cc',
  'departures.cc')
