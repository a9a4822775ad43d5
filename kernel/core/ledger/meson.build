kernel_sources += files('agreed.cc', 'agreed_machines.cc', 'agreed_move.cc', 'changes.cc', 'codec.cc', 'fields.cc', 'ledger.cc')
