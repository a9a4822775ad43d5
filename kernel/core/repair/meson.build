kernel_sources += files(
  'bad_block_repair.cc', 'engine_maintenance.cc', 'leftovers.cc', 'partition_sizes.cc', 'hash_tree/bucket_scan.cc', 'hash_tree/bucket_tree.cc',
  'hash_tree/difference.cc', 'hash_tree/forest.cc', 'hash_tree/range_hashes.cc', 'hash_tree/recent_buckets.cc',
  'hash_tree/tree_codec.cc', 'hash_tree/tree_file.cc', 'scheduler/anti_entropy.cc',
  'scheduler/anti_entropy_groups.cc', 'scheduler/anti_entropy_rounds.cc', 'scheduler/exchange_responder.cc',
  'scheduler/partition_groups.cc', 'scheduler/partition_schedule.cc',
  'scheduler/repair_jobs.cc', 'session/entry_scan.cc', 'session/fetch_entries.cc',
  'session/group_exchange.cc', 'session/group_hashes.cc', 'session/peer_exchange.cc',
  'session/pending_requests.cc', 'session/send_entries.cc', 'session/sync_round.cc', 'tombstones/purge_proofs.cc',
  'foreign_ranges.cc', 'session/awaited_proofs.cc', 'session/clear_survey.cc',
  'hash_tree/key_slices.cc', 'hash_tree/large_tokens.cc', 'session/key_exchange.cc', 'scheduler/group_watch.cc',
  'hash_tree/bucket_tree_sizes.cc', 'hash_tree/bucket_tree_updates.cc', 'hash_tree/entry_timeline.cc', 'hash_tree/transition_queue.cc',
  'hash_tree/written_keys.cc', 'scheduler/tree_verifier.cc', 'session/transfer_pace.cc',
)
