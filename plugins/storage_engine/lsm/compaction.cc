#include "compaction.h"

#include <algorithm>

namespace ashlar::lsm {
namespace {

constexpr Duration settle_again{std::int64_t{24} * 3600 * 1'000'000};
constexpr Duration look_for_expired{std::int64_t{3600} * 1'000'000};
constexpr std::uint64_t worth_part = 20;  // one entry in so many is worth a rewrite

/// The tables of a level that overlap the key range of some others.
std::vector<TablePtr> overlapping(const std::vector<TablePtr>& level, const std::vector<TablePtr>& with) {
    std::vector<TablePtr> out;
    if (with.empty()) return out;
    EntryKey low = with.front()->facts().first.view(), high = with.front()->facts().last.view();
    for (const TablePtr& table : with) {
        if (before(table->facts().first.view(), low)) low = table->facts().first.view();
        if (before(high, table->facts().last.view())) high = table->facts().last.view();
    }
    for (const TablePtr& table : level)
        if (!before(table->facts().last.view(), low) && !before(high, table->facts().first.view()))
            out.push_back(table);
    return out;
}

/// By what a file written now would be free of: over data at rest a range tombstone is younger than any file can be.
bool partly_hidden(const Table& table, const RangeTombstones& range_tombstones, Sequence applied) {
    return std::ranges::any_of(range_tombstones.all, [&](const RangeTombstone& h) {
        return h.sequence <= applied && conceals(h, table.facts());
    });
}

}  // namespace

std::optional<Compaction> CompactionPicker::pick(const Version& version, const PurgePermits& permits, Sequence applied,
                                                 WallTime now) {
    if (auto found = drop_hidden(version)) return found;
    if (auto found = set_aside(version)) return found;
    if (auto found = by_wear(version)) return found;
    if (auto found = by_size(version)) return found;
    return by_retirement(version, permits, applied, now);
}

std::optional<Compaction> CompactionPicker::drop_hidden(const Version& version) const {
    if (version.range_tombstones->empty()) return {};
    Compaction drop;
    drop.kind = Compaction::Kind::drop;
    for (const auto& level : version.levels)
        for (const TablePtr& table : level) {
            const TableFacts& f = table->facts();
            if (version.range_tombstones->holds_all(f.first.view(), f.last.view(), f.through))
                drop.upper.push_back(table);
        }
    if (drop.upper.empty()) return {};
    return drop;
}

std::optional<Compaction> CompactionPicker::set_aside(const Version& version) const {
    for (std::uint32_t level = 1; level < level_count; ++level)
        for (const TablePtr& table : version.levels[level])
            if (table->damaged()) return Compaction{Compaction::Kind::move, level, 0, {table}, {}};
    return {};
}

/// Before all that only saves room: until then a start would find the whole file unreadable.
std::optional<Compaction> CompactionPicker::by_wear(const Version& version) const {
    for (std::uint32_t level = 0; level < level_count; ++level)
        for (const TablePtr& table : version.levels[level])
            if (table->worn() && !table->damaged())
                return Compaction{Compaction::Kind::merge, level, level, {table}, {}};
    return {};
}

std::optional<Compaction> CompactionPicker::by_size(const Version& version) {
    std::vector<TablePtr> flushed;
    for (const TablePtr& table : version.levels[0])
        if (!table->damaged()) flushed.push_back(table);
    double best = static_cast<double>(flushed.size()) / static_cast<double>(tuning_.l0_compact_tables);
    std::uint32_t level = 0;
    double target = static_cast<double>(tuning_.level_base_bytes);
    for (std::uint32_t i = 1; i + 1 < level_count; ++i, target *= static_cast<double>(tuning_.level_ratio)) {
        double score = static_cast<double>(bytes_of(version.levels[i])) / target;
        if (score > best) {
            best = score;
            level = i;
        }
    }
    if (best < 1) return {};
    if (level == 0) return into_next(version, 0, std::move(flushed));
    // The next files in turn; one whose overlap is damaged waits until that is set aside.
    for (std::size_t n = 0; n < version.levels[level].size(); ++n) {
        TablePtr table = nth_from_cursor(version, level, n);
        if (auto found = into_next(version, level, {table})) {
            cursors_[level] = table->facts().last;
            return found;
        }
    }
    return {};
}

std::uint64_t CompactionPicker::backlog_percent(const Version& version) const {
    const std::uint64_t flushed = version.levels[0].size(), due = tuning_.l0_compact_tables;
    if (tuning_.l0_stop_tables <= due) return 100;
    std::uint64_t percent = flushed <= due ? 0 : (flushed - due) * 100 / (tuning_.l0_stop_tables - due);
    // A compaction of level 0 normally doubles level 1. Beyond that, each further multiple of a target counts 25%.
    double target = static_cast<double>(tuning_.level_base_bytes);
    for (std::uint32_t i = 1; i + 1 < level_count; ++i, target *= static_cast<double>(tuning_.level_ratio)) {
        const double excess = static_cast<double>(bytes_of(version.levels[i])) / target - 2;
        if (excess > 0) percent = std::max(percent, static_cast<std::uint64_t>(excess * 25));
    }
    return percent;
}

TablePtr CompactionPicker::nth_from_cursor(const Version& version, std::uint32_t number, std::size_t n) const {
    const std::vector<TablePtr>& level = version.levels[number];
    auto at = std::find_if(level.begin(), level.end(),
                           [&](const TablePtr& t) { return before(cursors_[number].view(), t->facts().first.view()); });
    auto start = static_cast<std::size_t>(at - level.begin());
    return level[(start + n) % level.size()];
}

std::optional<Compaction> CompactionPicker::into_next(const Version& version, std::uint32_t level,
                                                      std::vector<TablePtr> upper) const {
    std::uint32_t below = std::min<std::uint32_t>(level + 1, level_count - 1);
    Compaction out{Compaction::Kind::merge, level, below, std::move(upper), {}};
    if (below != level) out.lower = overlapping(version.levels[below], out.upper);
    for (const auto* tables : {&out.upper, &out.lower})
        for (const TablePtr& table : *tables)
            if (table->damaged()) return {};
    if (level != 0 && out.lower.empty() && below != level) out.kind = Compaction::Kind::move;
    return out;
}

std::optional<Compaction> CompactionPicker::by_retirement(const Version& version, const PurgePermits& permits,
                                                          Sequence applied, WallTime now) const {
    if (version.range_tombstones->empty() && permits.empty()) return {};
    for (std::uint32_t level = 0; level < level_count; ++level)
        for (const TablePtr& table : version.levels[level]) {
            if (table->damaged()) continue;
            const TableFacts& f = table->facts();
            if (partly_hidden(*table, *version.range_tombstones, applied))
                return Compaction{Compaction::Kind::merge, level, level, {table}, {}};
            if (f.mortal == 0 || !permits.news({f.first.token, f.last.token}, f.through, f.made)) continue;
            bool dead = f.dead * worth_part >= f.entries || (f.dead != 0 && f.made + settle_again < now);
            bool expired =
                (f.mortal - std::min(f.dead, f.mortal)) * worth_part >= f.entries && f.made + look_for_expired < now;
            if (!dead && !expired) continue;
            // Merged with what lies below, so that what a tombstone covers meets it there.
            auto found = into_next(version, level, {table});
            if (!found) continue;
            found->kind = Compaction::Kind::merge;
            if (found->lower.empty()) found->output_level = level;
            return found;
        }
    return {};
}

}  // namespace ashlar::lsm
