#include "compaction.h"

#include <algorithm>

#include "kit/invariant.h"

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

std::vector<TablePtr> undamaged(std::vector<TablePtr> tables) {
    std::erase_if(tables, [](const TablePtr& table) { return table->damaged(); });
    return tables;
}

/// The first level below `level` that has keys in the range of the table, or else `level` itself.
std::uint32_t first_overlap_below(const Version& version, std::uint32_t level, const TablePtr& table) {
    for (std::uint32_t below = level + 1; below < level_count; ++below)
        if (!overlapping(version.levels[below], {table}).empty()) return below;
    return level;
}

/// Whether the tombstones and expiring values of a table are numerous enough to rewrite these tables below it. A table
/// that is worth a rewrite of its own passes easily, unless its keys are spread far more thinly than is normal.
bool pays_for(const TableFacts& upper, const std::vector<TablePtr>& lower, const Tuning& tuning) {
    std::uint64_t entries = 0;
    for (const TablePtr& table : lower) entries += table->facts().entries;
    return upper.mortal * worth_part * tuning.level_ratio * 4 >= entries;
}

/// By what a file written now would be free of: over data at rest a range tombstone is younger than any file can be.
bool partly_hidden(const Table& table, const RangeTombstones& range_tombstones, Sequence applied) {
    return std::ranges::any_of(range_tombstones.all, [&](const RangeTombstone& h) {
        return h.sequence <= applied && conceals(h, table.facts());
    });
}

}  // namespace

std::vector<TablePtr> Compaction::replaced() const {
    std::vector<TablePtr> tables = keeps_upper() ? std::vector<TablePtr>{} : upper;
    tables.insert(tables.end(), lower.begin(), lower.end());
    return tables;
}

std::optional<Compaction> CompactionPicker::pick(const Version& version, const PurgePermits& permits, Sequence applied,
                                                 WallTime now, std::uint64_t room_bytes) {
    if (auto found = drop_hidden(version)) return found;
    if (auto found = set_aside(version)) return found;
    if (auto found = by_wear(version)) return found;
    if (auto found = next_part(version)) return found;
    unfinished_.clear();
    auto sized = by_size(version, LevelSizes::Limit::target);
    // Work that only saves space is not begun without room for its output, because it would fill the disk and fail.
    if (sized && sized->kind == Compaction::Kind::merge && bytes_of(sized->upper) + bytes_of(sized->lower) > room_bytes)
        sized = by_size(version, LevelSizes::Limit::capacity);
    if (!sized) return by_retirement(version, permits, applied, now);
    if (sized->level != 0 && sized->upper.size() == 1) cursors_[sized->level] = sized->upper.front()->facts().last;
    return sized;
}

void CompactionPicker::record_installed(const Compaction& compaction) {
    if (!compaction.keeps_upper()) return;
    unfinished_.clear();
    for (const TablePtr& table : compaction.upper) unfinished_.push_back(table->facts().number);
    next_token_ = compaction.tokens.last + 1;
}

/// If an input has left level 0 or is damaged, the compaction starts over, which is safe because merging is idempotent.
std::optional<Compaction> CompactionPicker::next_part(const Version& version) const {
    if (unfinished_.empty()) return {};
    std::vector<TablePtr> upper;
    for (const TablePtr& table : version.levels[0])
        if (std::ranges::count(unfinished_, table->facts().number) != 0) upper.push_back(table);
    if (upper.size() != unfinished_.size()) return {};
    return level_0_part(version, std::move(upper), next_token_);
}

std::optional<Compaction> CompactionPicker::level_0_part(const Version& version, std::vector<TablePtr> upper,
                                                         Token from) const {
    auto part = into_level(version, 0, 1, std::move(upper));
    if (!part) return {};
    std::vector<TablePtr>& lower = part->lower;
    std::erase_if(lower, [&](const TablePtr& table) { return table->facts().last.token < from; });
    kit::invariant(lower.empty() || lower.front()->facts().first.token >= from,
                   "a part of a compaction covers each SSTable that it replaces");
    part->tokens.first = from;
    // Only the last part can purge the tombstones of level 0, so a compaction into the last level is not divided.
    if (LevelSizes(version, tuning_).last() == 1) return part;
    std::uint64_t bytes = 0;
    for (std::size_t i = 0; i + 1 < lower.size(); ++i) {
        bytes += lower[i]->facts().file_bytes;
        const Token last = lower[i]->facts().last.token;
        if (bytes < tuning_.table_bytes / 2 || last == lower[i + 1]->facts().first.token) continue;
        part->tokens.last = last;
        lower.resize(i + 1);
    }
    return part;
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

std::optional<Compaction> CompactionPicker::by_size(const Version& version, LevelSizes::Limit limit) const {
    const LevelSizes sizes(version, tuning_);
    // The tree grows by moving all of its last level one level down, which rewrites nothing.
    if (const std::uint32_t last = sizes.last(); sizes.load(last) >= 1)
        return Compaction{Compaction::Kind::move, last, last + 1, version.levels[last], {}};
    std::vector<TablePtr> flushed = undamaged(version.levels[0]);
    const bool is_one_exempt = is_flush_early_ && flushed.size() < tuning_.l0_stop_tables;
    double best = (static_cast<double>(flushed.size()) - (is_one_exempt ? 1 : 0)) /
                  static_cast<double>(tuning_.l0_compact_tables);
    std::uint32_t level = 0;
    for (std::uint32_t i = 1; i < sizes.last(); ++i) {
        if (sizes.score(i, limit) > best) {
            best = sizes.score(i, limit);
            level = i;
        }
    }
    if (best < 1) return {};
    if (level == 0) return level_0_part(version, std::move(flushed), 0);
    // The next files in turn; one whose overlap is damaged waits until that is set aside.
    for (std::size_t n = 0; n < version.levels[level].size(); ++n)
        if (auto found = into_level(version, level, level + 1, {nth_from_cursor(version, level, n)})) return found;
    return {};
}

std::uint64_t CompactionPicker::backlog_percent(const Version& version) const {
    if (tuning_.l0_stop_tables <= tuning_.l0_compact_tables) return 100;
    // Every compaction of level 0 leaves a surplus. Beyond that, 5% of the data is reason to compact at full speed.
    const LevelSizes sizes(version, tuning_);
    const double surplus =
        sizes.surplus_bytes() - static_cast<double>(tuning_.l0_compact_tables * tuning_.memtable_bytes);
    const double wasteful = surplus <= 0 ? 0 : std::min(surplus / sizes.largest_bytes() * 1000, 50.0);
    return std::max(overload_percent(version), static_cast<std::uint64_t>(wasteful));
}

std::uint64_t CompactionPicker::overload_percent(const Version& version) const {
    const std::uint64_t flushed = version.flushed_tables();
    const std::uint64_t due = tuning_.l0_compact_tables, stop = tuning_.l0_stop_tables;
    std::uint64_t percent = flushed <= due || stop <= due ? 0 : (flushed - due) * 100 / (stop - due);
    // A compaction of level 0 normally doubles level 1. Beyond that, each further multiple of a capacity counts 25%. A
    // large level alone never causes a rejection, so it does not count in full.
    const LevelSizes sizes(version, tuning_);
    for (std::uint32_t level = 1; level < sizes.last(); ++level)
        percent = std::max(percent, static_cast<std::uint64_t>(std::clamp((sizes.load(level) - 2) * 25, 0.0, 75.0)));
    return percent;
}

TablePtr CompactionPicker::nth_from_cursor(const Version& version, std::uint32_t number, std::size_t n) const {
    const std::vector<TablePtr>& level = version.levels[number];
    auto at = std::find_if(level.begin(), level.end(),
                           [&](const TablePtr& t) { return before(cursors_[number].view(), t->facts().first.view()); });
    auto start = static_cast<std::size_t>(at - level.begin());
    return level[(start + n) % level.size()];
}

std::optional<Compaction> CompactionPicker::into_level(const Version& version, std::uint32_t level, std::uint32_t below,
                                                       std::vector<TablePtr> upper) const {
    Compaction out{Compaction::Kind::merge, level, below, std::move(upper), {}};
    if (below != level) out.lower = overlapping(version.levels[below], out.upper);
    for (const auto* tables : {&out.upper, &out.lower})
        for (const TablePtr& table : *tables)
            if (table->damaged()) return {};
    if (level != 0 && out.lower.empty() && below != level) out.kind = Compaction::Kind::move;
    return out;
}

/// Brings the tombstones of a table one step closer to the values that they cover, and never past any of those.
std::optional<Compaction> CompactionPicker::towards_values(const Version& version, std::uint32_t level,
                                                           const TablePtr& table) const {
    const std::uint32_t below = first_overlap_below(version, level, table);
    if (level == 0 && below != 0) return into_level(version, 0, 1, undamaged(version.levels[0]));
    // A table that is not directly above those values may overlap all of the data. It is therefore first rewritten to
    // there in pieces, each of which overlaps little.
    if (below > level + 1) return Compaction{Compaction::Kind::merge, level, below - 1, {table}, {}};
    return into_level(version, level, below, {table});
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
            auto found = towards_values(version, level, table);
            if (found && (level == 0 || f.made + settle_again < now || pays_for(f, found->lower, tuning_))) return found;
        }
    return {};
}

}  // namespace ashlar::lsm
