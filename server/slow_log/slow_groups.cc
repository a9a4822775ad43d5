#include "server/slow_log/slow_groups.h"

#include <algorithm>
#include <tuple>

namespace ashlar::server {
namespace {

auto group_of(const wire::SlowEntry& entry) {
    return std::tie(entry.table.value, entry.call, entry.wait.cause, entry.wait.node.value, entry.wait.from.value,
                    entry.many_clients, entry.client);
}

}  // namespace

bool Groups::place(const wire::SlowEntry& entry, std::size_t room) {
    const auto at = std::partition_point(groups_.begin(), groups_.end(), [&entry](const wire::SlowEntry& group) {
        return group_of(group) < group_of(entry);
    });
    if (at == groups_.end() || group_of(*at) != group_of(entry)) {
        if (groups_.size() >= room) return false;
        groups_.insert(at, entry);
        return true;
    }
    const std::uint64_t count = at->count + entry.count, failed = at->failed + entry.failed;
    const Duration latest_ago = std::min(at->latest_ago, entry.latest_ago);
    if (entry.took > at->took) *at = entry;
    at->count = count;
    at->failed = failed;
    at->latest_ago = latest_ago;
    return true;
}

void Groups::add(const wire::SlowEntry& entry) {
    if (!entry.many_clients && place(entry, room_ / 4 * 3)) return;
    wire::SlowEntry anonymous = entry;
    anonymous.client = {};
    anonymous.many_clients = true;
    if (!place(anonymous, room_)) ungrouped_ += entry.count;
}

void keep_if_slowest(std::vector<wire::SlowEntry>& slowest, std::size_t room, const wire::SlowEntry& entry) {
    if (slowest.size() >= room) {
        if (entry.took <= slowest.back().took) return;
        slowest.pop_back();
    }
    const auto is_slower = [&entry](const wire::SlowEntry& kept) { return kept.took >= entry.took; };
    slowest.insert(std::partition_point(slowest.begin(), slowest.end(), is_slower), entry);
}

void sort_by_count(std::vector<wire::SlowEntry>& groups) {
    std::stable_sort(groups.begin(), groups.end(), [](const wire::SlowEntry& a, const wire::SlowEntry& b) {
        return std::tie(a.count, a.took) > std::tie(b.count, b.took);
    });
}

}  // namespace ashlar::server
