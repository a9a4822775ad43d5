// The limits of a node. Most are settings, whose rows in host/config/config_schema.cc take their defaults from here.
#pragma once

#include <algorithm>
#include <cstdint>

#include "ashlar/types.h"
#include "port/day_window.h"

namespace ashlar::port {

struct Limits {
    std::uint32_t entry_bytes = 10 * 1024;  ///< The maximum size of a put's key plus value.
    std::uint32_t context_bytes = 16 * 1024;
    std::uint32_t siblings_warn = 25;
    std::uint32_t siblings_refuse = 100;
    std::uint32_t batch_items = 1024;            ///< The maximum number of keys in a multi_get or multi_put.
    std::uint32_t page_entries = 1000;           ///< The default and maximum number of entries in a scan page.
    std::uint32_t page_bytes = 4 * 1024 * 1024;  ///< Ends a scan page. A multi_get may return four times as much.
    std::uint64_t scan_bytes = 64ull << 20;  ///< The memory for clients' scans. Other nodes' scans get the same amount.
    std::uint32_t scan_threads = 16;  ///< The reading threads that scans may occupy, which follows from threads.read.
    std::uint32_t requests_in_flight = 10'000;  ///< The maximum number of requests waiting for the disk or peers.
    // The next two amounts of memory are not settings, but come from the memory plan (host/startup/memory_plan.h).
    std::uint64_t large_bytes = 200ull << 20;       ///< For entries above ordinary_bytes() in unfinished requests.
    std::uint64_t request_id_bytes = 104ull << 20;  ///< For the IDs of recent writes, by which retries are recognised.
    /// No backup starts with less free disk space, because its checkpoint retains files that compaction replaces.
    std::uint64_t backup_room_bytes = 0;
    std::uint64_t hint_bytes = 1ull << 30;  ///< The space for hints.
    std::uint64_t feed_bytes = 1ull << 30;  ///< The space for the change logs of all tables.
    std::uint32_t waits = 10'000;           ///< The maximum number of waiting watchers and followers.
    std::uint32_t context_actors = 16;      ///< Above this many writer IDs, a causal context drops the retired ones.
    Duration clock_skew = seconds(60);      ///< The tolerated difference between the nodes' clocks.
    /// If a replica has not responded after this time, another one is asked as well.
    Duration speculative_read_after = milliseconds(50);
    Duration background_backoff_p99 = milliseconds(50);  ///< Background work slows down above this client latency.
    std::uint32_t background_slowdown_percent = 50;      ///< The tolerated rise of client p99 under background work.
    std::uint64_t maintain_slice_bytes = 4 * 1024 * 1024;
    Duration scrub_interval = seconds(7 * 24 * 3600);
    Sync sync = Sync::always;  ///< The meaning of Sync::table_default.
    Duration sync_interval = milliseconds(1000);
    Duration write_interval = milliseconds(10);  ///< The longest that an unsynced write stays in process memory.
    Duration tombstone_grace = seconds(600);     ///< The minimum age for purging tombstones and request IDs.
    Duration convergence_target = seconds(60);   ///< The target for the time since replicas were last verified in sync.
    std::uint32_t survey_from = 16;              ///< From this many nodes on, purges use clear_survey.h. Not a setting.
    DayWindow repair_window;                     ///< The time of day at which routine anti-entropy may start.
    Duration verify_interval = seconds(3600);    ///< The minimum time for one pass that rereads all data.
    std::uint64_t verify_bytes_per_second = 1 << 20;
    std::uint64_t rebalance_bytes_per_second = 32 << 20;  ///< The rate that rebalancing keeps despite client load.
    Duration tree_save_interval = seconds(2);             ///< How often the changed Merkle tree buckets are saved.
    std::uint32_t keys_per_bucket = 1000;                 ///< The approximate number of keys in a Merkle tree leaf.
    std::uint32_t tracked_keys_most = 32'768;  ///< Writes that may queue for the Merkle trees. Not a setting.
    std::uint32_t keys_fetched_whole = 64;     ///< A token with more keys is repaired key by key instead of as a whole.
    std::uint32_t group_keys_warn = 100'000;   ///< The status warns of a key group with this many keys.
    std::uint64_t group_bytes_warn = 100 << 20;  ///< The status warns of a key group of this size.

    /// Every request in flight has memory for an entry of this size, which does not grow with `entry_bytes`.
    std::uint64_t ordinary_bytes() const { return 2 * std::uint64_t{std::min(entry_bytes, Limits{}.entry_bytes)}; }
    /// The limit for a key and a value that was merged from siblings, which is what the key could hold as siblings.
    std::uint32_t merged_bytes() const {
        const std::uint64_t as_siblings = std::uint64_t{entry_bytes} * siblings_refuse;
        return std::max(entry_bytes, static_cast<std::uint32_t>(std::min<std::uint64_t>(as_siblings, 2 << 20)));
    }
};

}  // namespace ashlar::port
