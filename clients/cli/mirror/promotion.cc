#include "mirror/promotion.h"

#include <algorithm>

#include "common/signals.h"
#include "kit/copy_id.h"

namespace ashlar::cli::mirror {
namespace {

/// Returns the made-up table name under which the promotion note of this table is stored.
std::string note_name(const std::string& table_id) {
    return "promoted:" + table_id;
}

/// Returns the note of a table's last promotion. A promotion that stores no note leaves the mirror's records in place,
/// and they serve instead. It is then dated by their last update, which can only make more keys count as conflicts.
std::optional<Record> last_note(std::vector<Record> records, const std::string& table_id, const TableState& table) {
    std::optional<Record> stored;
    for (const Record& one : records)
        if (one.target == note_name(table_id) && one.fork) stored = one;
    std::erase_if(records, [&](const Record& one) { return one.target != table_id || !one.is_void(table); });
    if (records.empty()) return stored;
    const std::int32_t term = std::ranges::max_element(records, {}, &Record::term)->term;
    std::erase_if(records, [term](const Record& one) { return one.term != term; });
    TableState then;
    then.clock_us = end_of_time_us;
    for (const Record& record : records) {
        const Progress& one = record.progress;
        then.clock_us = std::min(then.clock_us, std::max(one.started_us, one.synced_us + one.lag_us));
    }
    return stored && stored->fork->target_us >= then.clock_us ? stored : promotion_note(std::move(records), then);
}

}  // namespace

Record promotion_note(std::vector<Record> records, const TableState& target) {
    Record out;
    out.table = out.target = note_name(records.front().target);
    out.source = records.front().source;
    out.upstream = records.front().upstream;
    out.progress.recoveries = target.recoveries;
    // The failover's time is the earliest recovery point of all token ranges. lag_us_of() returns the age of that
    // point, so compute the age at a time in the far future and subtract it from that time.
    TableState later = target;
    later.clock_us = end_of_time_us;
    for (Record& record : records) {
        // Prefer the recovery point by the source's clock. Records of version 0.11.0 (generation 0) do not have it.
        if (record.generation != 0) record.progress.synced_us = record.progress.source_synced_us;
        record.progress.lag_us = record.progress.upstream_lag_us = 0;
        record.progress.is_upstream_unknown = false;
    }
    out.fork = Fork{later.clock_us - lag_us_of(records, later).value_or(later.clock_us), target.clock_us, 0};
    out.fork->is_lossless = out.fork->source_us != 0 && std::ranges::all_of(records, [](const Record& one) {
                                return one.progress.closed_term.has_value();
                            });
    return out;
}

Result<std::optional<Fork>> find_fork(Link& link, const Record& own, RecordStore& at_source, RecordStore& at_target) {
    const auto rank = [](const Fork& fork) { return std::pair(!fork.is_replaced, fork.source_us + fork.target_us); };
    std::optional<Fork> out;
    for (const Side side : {Side::source, Side::target}) {
        const bool is_reverse = side == Side::source;
        const TableState& table = link.state(side);
        if (table.term == 0) continue;
        const auto records = read_records(link, side, is_reverse ? at_source : at_target);
        if (!records) return records.failure();
        const auto note = last_note(*records, is_reverse ? own.source : own.target, table);
        // Without a note, or if a third table stood between the two, the times are not known.
        if (note ? is_reverse && std::ranges::count(note->upstream, own.target) != 0 : table.is_promoted)
            return std::optional(Fork{});
        if (!note || (is_reverse && note->source != own.target)) continue;
        Fork fork = *note->fork;
        if (is_reverse) std::swap(fork.source_us, fork.target_us);
        fork.is_lossless = fork.is_lossless && is_reverse && link.state(Side::target).is_target;
        fork.is_failback = is_reverse && table.recoveries <= note->progress.recoveries.value_or(0);
        fork.is_replaced = !is_reverse && note->source != own.source;
        if (!out || rank(fork) > rank(*out)) out = fork;
    }
    return out;
}

void outwait_last_copies() {
    pause_unless_interrupted(kit::mirror_lead.us / 1000);
}

}  // namespace ashlar::cli::mirror
