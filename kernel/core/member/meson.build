member_sources = files(
  'common_plugins.cc', 'compatibility.cc', 'down_verdict.cc', 'duplicate_node.cc', 'gossip_targets.cc', 'members.cc', 'members_impl.cc',
  'members_receive.cc', 'probes.cc', 'roster.cc',
)
kernel_sources += member_sources
