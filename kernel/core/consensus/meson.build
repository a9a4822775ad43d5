kernel_sources += files(
  'acceptor.cc', 'ballot_round.cc', 'consensus.cc', 'founders.cc', 'node_replacement.cc',
  'proposer.cc', 'recovery.cc', 'roster_watch.cc', 'state_exchange.cc',
)
