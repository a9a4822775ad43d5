kernel_sources += files(
  'acceptor.cc', 'ballot_round.cc', 'consensus.cc', 'founders.cc', 'node_replacement.cc', 'proposer.cc',
  'roster_watch.cc',
)
