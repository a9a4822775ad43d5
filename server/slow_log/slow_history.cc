#include "server/slow_log/slow_history.h"

#include <algorithm>
#include <utility>

namespace ashlar::server {
namespace {

constexpr Duration minute_length = seconds(60);
/// These limits keep a response to some tens of kilobytes, since the asking node may receive a thousand responses.
constexpr std::size_t groups_sent = 128, slowest_sent = 32;
static_assert(groups_sent <= slow_entries_max && slowest_sent <= slow_entries_max);

bool is_same_request(const wire::SlowEntry& a, const wire::SlowEntry& b) {
    return a.ago == b.ago && a.took == b.took && a.trace == b.trace && a.table == b.table && a.key == b.key;
}

}  // namespace

History::Minute& History::minute_of(Instant now) {
    if (minutes_.empty()) started_ = now;
    if (minutes_.empty() || now - minutes_.back().began >= minute_length) minutes_.push_back(Minute{now});
    while (now - minutes_.front().began >= kept_for + minute_length) minutes_.pop_front();
    return minutes_.back();
}

void History::count(Instant now, std::uint64_t requests) {
    minute_of(now).requests += requests - std::exchange(requests_, requests);
}

void History::add(Instant now, const wire::SlowEntry& entry) {
    Minute& minute = minute_of(now);
    scratch_ = entry;
    scratch_.ago = scratch_.latest_ago = minute.began - now;
    minute.groups.add(scratch_);
    keep_if_slowest(minute.slowest, slowest_a_minute, scratch_);
}

SlowLogResponse History::collect(Instant now, const SlowLogRequest& asked) const {
    SlowLogResponse out;
    out.ref = asked.ref;
    out.uptime = minutes_.empty() ? Duration{0} : now - started_;
    std::vector<wire::SlowEntry> groups;
    for (const Minute& minute : minutes_) {
        const Duration age = now - minute.began;
        if (age - minute_length >= asked.since) continue;
        out.requests += minute.requests;
        if (asked.table.value == 0 && !asked.trace.given()) out.ungrouped += minute.groups.ungrouped();
        const auto is_wanted = [&](const wire::SlowEntry& entry) {
            return entry.latest_ago + age <= asked.since && (asked.table.value == 0 || entry.table == asked.table) &&
                   (!asked.trace.given() || entry.trace == asked.trace);
        };
        const auto aged = [age](wire::SlowEntry entry) {
            entry.ago = entry.ago + age;
            entry.latest_ago = entry.latest_ago + age;
            return entry;
        };
        const auto keep_single = [&](const wire::SlowEntry& entry) {
            if (!is_wanted(entry)) return;
            keep_if_slowest(out.slowest, slowest_sent, aged(entry));
            if (asked.trace.given()) groups.push_back(aged(entry));
        };
        for (const wire::SlowEntry& entry : minute.slowest) keep_single(entry);
        for (const wire::SlowEntry& group : minute.groups.groups()) {
            if (!asked.trace.given() && is_wanted(group)) groups.push_back(aged(group));
            // Also search each group's example request, which may be the only record of the wanted trace.
            if (!asked.trace.given() || group.trace != asked.trace) continue;
            if (std::ranges::any_of(minute.slowest, [&](const auto& kept) { return is_same_request(kept, group); }))
                continue;
            wire::SlowEntry example = group;
            example.failed = group.failed == group.count ? 1 : 0;
            example.count = 1;
            example.latest_ago = example.ago;
            keep_single(example);
        }
    }
    // Add the largest groups first. Groups stops distinguishing between clients as it fills up, so only the groups that
    // are added early keep their client.
    sort_by_count(groups);
    Groups merged(groups_sent);
    for (const wire::SlowEntry& group : groups) merged.add(group);
    out.groups = merged.groups();
    out.ungrouped += merged.ungrouped();
    return out;
}

}  // namespace ashlar::server
