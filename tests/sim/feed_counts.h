// What the followers and watchers of a run have received.
#pragma once

#include <cstdint>

namespace ashlar::sim {

struct FeedCounts {
    std::uint64_t pages = 0;
    std::uint64_t changes = 0;          ///< Keys that were delivered outside of snapshots.
    std::uint64_t duplicates = 0;       ///< Changes that told the follower nothing new.
    std::uint64_t first_snapshots = 0;  ///< Snapshots for followers that had no position.
    std::uint64_t later_snapshots = 0;  ///< Snapshots that were needed because changes had been lost.
    std::uint64_t watch_reads = 0;

    FeedCounts& operator+=(const FeedCounts& other) {
        pages += other.pages;
        changes += other.changes;
        duplicates += other.duplicates;
        first_snapshots += other.first_snapshots;
        later_snapshots += other.later_snapshots;
        watch_reads += other.watch_reads;
        return *this;
    }
};

}  // namespace ashlar::sim
