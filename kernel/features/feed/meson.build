feature_sources += files(
  'admission.cc', 'change_log.cc', 'change_logs.cc', 'coverage.cc', 'expiry_clock.cc', 'feed.cc', 'followers.cc', 'gap_rules.cc',
  'later_epochs.cc', 'log_client.cc', 'log_files.cc', 'log_server.cc', 'messages.cc', 'page_builder.cc', 'position.cc',
  'subscriptions.cc', 'watches.cc',
)
