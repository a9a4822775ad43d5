#include "sweep.h"

#include <algorithm>
#include <utility>

namespace ashlar::rocks {
namespace {

/// The most entries that one call of Sweep::read() may change, since the event loop stores them all without yielding.
constexpr std::size_t max_slice_changes = 512;
constexpr std::int64_t max_sweep_intervals = 16;

}  // namespace

Result<void> Sweep::read(const Snapshot& snapshot, const Joiner& joiner, const PurgePermits& permits, WallTime now,
                         std::uint64_t budget_bytes) {
    changes.clear();
    const auto cursor = snapshot.scan(remaining);
    if (!cursor) return cursor.error();
    const std::uint64_t read_before = read_bytes;
    do {
        const Result<bool> has_entry = (*cursor)->next();
        if (!has_entry) return has_entry.error();
        is_complete = !*has_entry;
        if (is_complete) break;
        const EntryKey key = (*cursor)->key();
        const View entry = (*cursor)->entry();
        const WallTime permit = permits.at(key.token);
        Result<Bytes> kept = joiner.settle(key.table, entry, Keep{now, permit});
        if (kept && *kept != entry && (!kept->empty() || permit.us != 0)) {
            saved_bytes += entry.size() - std::min(entry.size(), kept->size());
            changes.push_back({key.token, Bytes(key.key), std::move(*kept)});
        }
        read_bytes += key.key.size() + entry.size();
        remaining.resume = true;
        remaining.after_token = key.token;
        remaining.after_table = key.table;
        remaining.after_key = key.key;
    } while (read_bytes - read_before < budget_bytes && changes.size() < max_slice_changes);
    return {};
}

std::optional<TableId> SweepSchedule::pick_due(const Usage& usage, WallTime now) {
    std::erase_if(tables_, [&](const auto& table) { return !usage.contains(table.first); });
    std::optional<TableId> due;
    for (const auto& [id, counts] : usage) {
        if (counts.sweepable == 0) continue;
        Table& table = tables_.try_emplace(id, Table{now}).first->second;
        table.swept_at = std::min(table.swept_at, now);  // The clock may have been set back.
        if (now < table.swept_at + Duration{interval_.us * table.intervals}) continue;
        if (!due || table.swept_at < tables_.at(*due).swept_at) due = id;
    }
    if (due) tables_.at(*due).swept_at = now;
    return due;
}

void SweepSchedule::record(const Sweep& sweep) {
    const auto found = tables_.find(sweep.remaining.table);
    if (found == tables_.end()) return;
    std::int64_t& intervals = found->second.intervals;
    intervals = sweep.saved_bytes * 100 > sweep.read_bytes ? 1 : std::min(intervals * 2, max_sweep_intervals);
}

}  // namespace ashlar::rocks
