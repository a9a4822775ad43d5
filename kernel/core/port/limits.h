// The limits of a node. Most are settings: host/config/config_schema.cc has a row for each, and takes its default from
// here.
#pragma once

#include <cstdint>

#include "ashlar/types.h"
#include "port/day_window.h"

namespace ashlar::port {

struct Limits {
    std::uint32_t entry_bytes = 10 * 1024;  ///< key + value of a put
    std::uint32_t context_bytes = 16 * 1024;
    std::uint32_t siblings_warn = 25;
    std::uint32_t siblings_refuse = 100;
    std::uint32_t batch_items = 1024;            ///< multi_*
    std::uint32_t page_entries = 1000;           ///< scan: default and ceiling
    std::uint32_t page_bytes = 4 * 1024 * 1024;  ///< scan: a page ends when it is so large; multi_get: four of them
    std::uint64_t scan_bytes = 64ull << 20;      ///< memory for the scans of all clients; as much for other nodes'
    std::uint32_t requests_in_flight = 10'000;   ///< those that wait for disk or peers; more are refused
    /// With less free disk no backup begins, since its checkpoint keeps files that compaction replaces.
    std::uint64_t backup_room_bytes = 0;
    std::uint64_t hint_bytes = 1ull << 30;  ///< kept for absent owners
    std::uint64_t feed_bytes = 1ull << 30;  ///< the change logs of all tables
    std::uint32_t waits = 10'000;           ///< calls of watchers and followers
    std::uint32_t context_actors = 16;      ///< a key that names more of them loses those that are over
    Duration clock_skew = seconds(60);      ///< how far the nodes' clocks may be apart where time stamps decide
    /// If a replica is silent for so long, another one is asked, too.
    Duration speculative_read_after = milliseconds(50);
    Duration background_backoff_p99 = milliseconds(50);  ///< background work yields when clients wait longer than this
    std::uint32_t background_slowdown_percent = 50;      ///< or when their p99 is this much above its quiet level
    std::uint64_t maintain_slice_bytes = 4 * 1024 * 1024;
    Sync sync = Sync::always;  ///< what Sync::table_default means
    Duration sync_interval = milliseconds(1000);
    Duration write_interval = milliseconds(10);  ///< how long interval and never may stay in process memory
    Duration tombstone_grace = seconds(600);     ///< no tombstone is purged sooner; also the window of request ids
    Duration convergence_target = seconds(60);   ///< how old the last proof that replicas are equal may become
    std::uint32_t survey_from = 16;              ///< members from which purges share a survey of them; not a setting
    DayWindow repair_window;                     ///< when routine comparisons may begin
    Duration verify_interval = seconds(3600);    ///< one pass of rereading all data takes at least this long
    std::uint64_t verify_bytes_per_second = 1 << 20;
    std::uint64_t rebalance_bytes_per_second = 32 << 20;  ///< Moving data never yields to clients below this rate.
    Duration tree_save_interval = seconds(2);             ///< How often the changed Merkle tree buckets are saved.
    std::uint32_t tree_lookups = 16;       ///< How many threads may look up written keys for the trees; not a setting.
    std::uint32_t keys_per_bucket = 1000;  ///< of the hash trees, about
    std::uint32_t tracked_keys_most = 32'768;    ///< writes that may wait to enter the hash trees; not a setting
    std::uint32_t keys_fetched_whole = 64;       ///< a token with more is repaired key by key
    std::uint32_t group_keys_warn = 100'000;     ///< a group of keys with so many is named in the status,
    std::uint64_t group_bytes_warn = 100 << 20;  ///< and so is one of this size
};

}  // namespace ashlar::port
