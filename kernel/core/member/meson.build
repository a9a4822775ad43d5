member_sources = files(
  'common_plugins.cc', 'compatibility.cc', 'down_verdict.cc', 'duplicate_node.cc', 'entry_digest.cc', 'gossip_targets.cc',
  'heartbeat_digest.cc', 'members.cc', 'members_impl.cc', 'members_judge.cc', 'members_probe.cc', 'members_receive.cc',
  'own_news.cc', 'probes.cc', 'roster.cc',
)
kernel_sources += member_sources
