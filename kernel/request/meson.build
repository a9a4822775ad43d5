kernel_sources += files(
  'admin/key_explain.cc', 'admin/key_lookup.cc', 'admin/refused_requests.cc', 'admin/rights_check.cc',
  'admin/rights_survey.cc', 'admin/setting_changes.cc', 'admin/table_changes.cc',
  'coordinator/admission.cc', 'coordinator/coordinator.cc',
  'coordinator/datacentre_relay.cc', 'coordinator/forward_messages.cc', 'coordinator/forwarded_writes.cc',
  'coordinator/forwarder.cc', 'coordinator/idempotency.cc', 'coordinator/latency_tracker.cc',
  'coordinator/operations.cc', 'coordinator/quorum.cc', 'coordinator/quorum_read.cc', 'coordinator/quorum_write.cc',
  'coordinator/read.cc', 'coordinator/replies.cc', 'coordinator/replica_responses.cc', 'coordinator/request_errors.cc',
  'coordinator/scan_coordinator.cc', 'coordinator/scan_segment.cc', 'coordinator/write.cc', 'replica/local_replica.cc',
  'replica/replica_server.cc', 'scan/merged_cursor.cc', 'scan/page_token.cc', 'scan/range_read.cc',
  'scan/scan_plan.cc', 'scan/scan_work.cc',
  'versions/client_context.cc', 'versions/dot_counters.cc', 'versions/record_keeping.cc',
)
