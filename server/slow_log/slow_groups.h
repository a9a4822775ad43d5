// Two bounded collections of slow requests: counts by group, and the slowest single requests. Both are plain values.
#pragma once

#include <vector>

#include "wire/slow_entry.h"

namespace ashlar::server {

/// Counts requests in groups by table, call, client and cause, and keeps the slowest request of each group as its
/// example.
///
/// At most `room` groups are kept. Once three quarters of them are in use, new groups no longer distinguish between
/// clients, so that thousands of clients cannot leave no room for another cause. Once all are in use, a request that
/// would need a new group is only counted.
class Groups {
public:
    explicit Groups(std::size_t room) : room_(room) {}

    void add(const wire::SlowEntry& entry);
    void add_ungrouped(std::uint64_t count) { ungrouped_ += count; }
    const std::vector<wire::SlowEntry>& groups() const { return groups_; }
    std::uint64_t ungrouped() const { return ungrouped_; }

private:
    bool place(const wire::SlowEntry& entry, std::size_t room);

    std::size_t room_;
    std::vector<wire::SlowEntry> groups_;  ///< Sorted by the fields that identify a group.
    std::uint64_t ungrouped_ = 0;
};

/// Adds a request to a list of the `room` slowest requests, which is sorted with the slowest first.
void keep_if_slowest(std::vector<wire::SlowEntry>& slowest, std::size_t room, const wire::SlowEntry& entry);
/// Sorts the groups by their count, largest first.
void sort_by_count(std::vector<wire::SlowEntry>& groups);

}  // namespace ashlar::server
