kernel_sources += files(
  'change_log.cc', 'change_logs.cc', 'feed.cc', 'followers.cc', 'gap_rules.cc', 'log_client.cc', 'log_files.cc', 'log_server.cc',
  'page_builder.cc', 'position.cc', 'subscriptions.cc', 'watches.cc',
)
