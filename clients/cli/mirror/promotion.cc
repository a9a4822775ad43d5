#include "mirror/promotion.h"

#include "common/signals.h"
#include "kit/copy_id.h"

namespace ashlar::cli::mirror {

std::string note_name(const std::string& table_id) {
    return "promoted:" + table_id;
}

Record promotion_note(std::vector<Record> records, const TableState& target) {
    Record out;
    out.table = out.target = note_name(records.front().target);
    out.source = records.front().source;
    out.upstream = records.front().upstream;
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

bool is_failback(const std::vector<Record>& source_records, const Record& own) {
    return std::ranges::any_of(source_records, [&own](const Record& one) {
        // Also accept an ordinary mirror record, which stays behind if the promotion failed to store its note.
        if (one.target != note_name(own.source) && one.target != own.source) return false;
        return one.source == own.target || std::ranges::find(one.upstream, own.target) != one.upstream.end();
    });
}

std::optional<Fork> fork_in(const std::vector<Record>& records, const Record& own) {
    std::optional<Fork> out;
    for (const Record& note : records) {
        const bool is_forward = note.target == note_name(own.target) && note.source == own.source;
        const bool is_reverse = note.target == note_name(own.source) && note.source == own.target;
        if (!note.fork || (!is_forward && !is_reverse)) continue;
        Fork fork = *note.fork;
        if (is_reverse) std::swap(fork.source_us, fork.target_us);
        fork.is_lossless = fork.is_lossless && is_reverse;
        if (!out || fork.source_us + fork.target_us > out->source_us + out->target_us) out = fork;
    }
    return out;
}

void outwait_last_copies() {
    pause_unless_interrupted(kit::mirror_lead.us / 1000);
}

}  // namespace ashlar::cli::mirror
