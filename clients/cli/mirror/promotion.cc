#include "mirror/promotion.h"

#include "common/signals.h"
#include "kit/copy_id.h"

namespace ashlar::cli::mirror {
namespace {

constexpr std::string_view note_prefix = "promoted:";

struct PromotionNote {
    std::string promoted;  ///< The ID of the table that was promoted.
    std::string source;    ///< The ID of the table that it had been a copy of.
    std::optional<Fork> fork;
};

/// Returns nothing for the record of a mirror. No other function tells the two apart.
std::optional<PromotionNote> as_promotion_note(const Record& record) {
    if (!record.target.starts_with(note_prefix)) return std::nullopt;
    return PromotionNote{record.target.substr(note_prefix.size()), record.source, record.fork};
}

}  // namespace

std::string note_name(const std::string& table_id) {
    return std::string(note_prefix) + table_id;
}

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

bool is_failback(const std::vector<Record>& source_records, const Record& own) {
    return std::ranges::any_of(source_records, [&own](const Record& one) {
        // Also accept an ordinary mirror record, which stays behind if the promotion failed to store its note.
        const auto note = as_promotion_note(one);
        if ((note ? note->promoted : one.target) != own.source) return false;
        return one.source == own.target || std::ranges::find(one.upstream, own.target) != one.upstream.end();
    });
}

std::optional<Fork> fork_in(const std::vector<Record>& records, const Record& own, const TableState& source) {
    const auto rank = [](const Fork& fork) { return std::pair(!fork.is_replaced, fork.source_us + fork.target_us); };
    std::optional<Fork> out;
    for (const Record& record : records) {
        const auto note = as_promotion_note(record);
        if (!note || !note->fork) continue;
        const bool is_reverse = note->promoted == own.source && note->source == own.target;
        if (note->promoted != own.target && !is_reverse) continue;
        Fork fork = *note->fork;
        if (is_reverse) std::swap(fork.source_us, fork.target_us);
        fork.is_lossless = fork.is_lossless && is_reverse;
        fork.is_failback = is_reverse && source.recoveries <= record.progress.recoveries.value_or(0);
        fork.is_replaced = !is_reverse && note->source != own.source;
        if (!out || rank(fork) > rank(*out)) out = fork;
    }
    return out;
}

void outwait_last_copies() {
    pause_unless_interrupted(kit::mirror_lead.us / 1000);
}

}  // namespace ashlar::cli::mirror
