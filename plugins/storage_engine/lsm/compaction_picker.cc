#include "compaction_picker.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace ashlar::lsm {
namespace {

/// From this overload on, writes are slowed down.
constexpr std::uint64_t slowing_percent = 50;
/// While loads arrive, the level above the last one may grow to this multiple of its capacity. Writes slow down at 4.
constexpr double load_while_loading = 3;
/// All files are surveyed so rarely that each pick pays for about this many of them, but at least once a minute.
constexpr std::size_t files_per_pick = 128;
constexpr Duration survey_every = seconds(60);
constexpr std::size_t files_per_sample = 64;

std::optional<Compaction> set_aside(const Version& version) {
    const std::span<const Level> levels = version.troubled_levels();
    for (std::uint32_t level = 1; level < levels.size(); ++level)
        for (const TablePtr& table : levels[level])
            if (table->damaged()) return Compaction{Compaction::Kind::move, level, 0, {table}};
    return {};
}

/// Before all that only saves room: until then a start may find the file unreadable.
std::optional<Compaction> by_wear(const Version& version, CompactionPlanner& planner) {
    const std::span<const Level> levels = version.troubled_levels();
    for (std::uint32_t level = 0; level < levels.size(); ++level)
        for (const TablePtr& table : levels[level])
            if (table->worn())
                if (auto found = planner.in_place(level, table)) return found;
    return {};
}

}  // namespace

/// The files that may leave unread.
std::optional<Compaction> CompactionPicker::drop_hidden(const Version& version) {
    if (!may_have_hidden_ || version.range_tombstones->empty()) return {};
    Compaction drop{Compaction::Kind::drop, 0, 0, {}};
    for (const auto& level : version.levels)
        for (const TablePtr& file : level) {
            const auto is_hidden = [&](const Portion& p) {
                return version.range_tombstones->hides_all(file->facts(), p);
            };
            if (std::ranges::all_of(file->facts().portions, is_hidden)) drop.upper.push_back(file);
        }
    examined_files_ += version.file_count();
    may_have_hidden_ = !drop.upper.empty();
    if (drop.upper.empty()) return {};
    return drop;
}

/// Merges the file that overlaps the least below it for its size, of those that can be merged. In a large level, the
/// best of an even sample is nearly as good as the best of all.
std::optional<Compaction> CompactionPicker::cheapest_of_level(const Version& version, CompactionPlanner& planner,
                                                              std::uint32_t level) {
    const Level& files = version.levels[level];
    const std::size_t stride = (files.size() + files_per_sample - 1) / files_per_sample;
    for (std::size_t tried = 0; tried < stride; ++tried) {
        std::vector<std::pair<double, std::size_t>> costs;
        for (std::size_t i = samples_++ % stride; i < files.size(); i += stride) {
            const std::uint64_t below = bytes_of(overlapping(version.levels[level + 1], {&files[i], 1}));
            costs.emplace_back(static_cast<double>(below) / static_cast<double>(files[i]->facts().file_bytes), i);
        }
        examined_files_ += costs.size();
        std::ranges::sort(costs);
        for (const auto& [cost, i] : costs)
            if (auto found = planner.into_next_level(level, files[i])) return found;
    }
    return {};
}

void CompactionPicker::survey() {
    picks_since_survey_ = 0;
    may_have_hidden_ = true;
    reclaimer_.survey();
}

std::optional<Compaction> CompactionPicker::pick(const Situation& situation) {
    if (lacks_room_ || ++picks_since_survey_ * files_per_pick >= situation.version.file_count() ||
        situation.now < surveyed_ || surveyed_ + survey_every <= situation.now) {
        survey();
        surveyed_ = situation.now;
    }
    CompactionPlanner planner(tuning_, situation.version, situation.free_bytes);
    auto found = choose(situation, planner);
    lacks_room_ = !found && (lacks_room_ || planner.lacked_room());
    return found;
}

std::optional<Compaction> CompactionPicker::pick_reclaiming(const Situation& situation) {
    survey();
    if (auto found = drop_hidden(situation.version)) return found;
    CompactionPlanner planner(tuning_, situation.version, situation.free_bytes);
    // An unfinished merge goes first, because it frees its upper files only at its end.
    if (const auto done = std::exchange(last_part_, std::nullopt))
        if (auto found = planner.part_after(*done)) return found;
    return reclaim(situation, planner);
}

std::optional<Compaction> CompactionPicker::choose(const Situation& situation, CompactionPlanner& planner) {
    const Version& version = situation.version;
    lacks_room_ = false;
    if (auto found = drop_hidden(version)) return found;
    if (auto found = set_aside(version)) return found;
    if (auto found = by_wear(version, planner)) return found;
    if (const auto done = std::exchange(last_part_, std::nullopt))
        if (auto found = planner.part_after(*done)) return found;
    // The tree grows by moving all of its last level one level down, which rewrites nothing.
    if (const LevelSizes sizes(version, tuning_); sizes.load(sizes.last()) >= 1) {
        const Level& last = version.levels[sizes.last()];
        return Compaction{Compaction::Kind::move, sizes.last(), sizes.last() + 1, {last.begin(), last.end()}};
    }

    const bool reclaims_first =
        (reclaim_credit_ > 0 || situation.is_disk_short) && overload_percent(version) < slowing_percent;
    if (reclaims_first)
        if (auto found = reclaim(situation, planner)) return found;
    // Merges that only bring a level to its target size do not use the reserve.
    const std::uint64_t reserve = std::min(situation.free_bytes, tuning_.disk_reserve_bytes);
    CompactionPlanner sparing(tuning_, version, situation.free_bytes - reserve);
    auto sized = by_size(situation, sparing, LevelSizes::Limit::target);
    if (!sized) sized = by_size(situation, planner, LevelSizes::Limit::capacity);
    lacks_room_ = sparing.lacked_room();
    if (!sized) return reclaims_first ? std::nullopt : reclaim(situation, planner);
    // Reclaiming gets a quarter of all the bytes that are compacted, if it needs them.
    reclaim_credit_ = std::min<std::int64_t>(reclaim_credit_, 0) +
                      static_cast<std::int64_t>((bytes_of(sized->upper) + bytes_of(sized->lower)) / 3);
    return sized;
}

std::optional<Compaction> CompactionPicker::reclaim(const Situation& situation, CompactionPlanner& planner) {
    auto found = reclaimer_.pick(situation, planner);
    if (found && reclaim_credit_ > 0) reclaim_credit_ -= static_cast<std::int64_t>(found->read_bytes());
    return found;
}

void CompactionPicker::record_installed(const Compaction& compaction, std::span<const TablePtr> outputs, WallTime now) {
    reclaimer_.record_installed(compaction, outputs, now);
    if (!compaction.keeps_upper()) return;
    last_part_ = compaction;
    last_part_->lower.clear();
}

/// Reads join all levels, so a loaded file may lie beneath older entries.
std::optional<std::uint32_t> CompactionPicker::level_for_load(const Version& version, const TableFacts& file) const {
    const LevelSizes sizes(version, tuning_);
    // Every compaction of level 0 rewrites level 1, so loads begin level 2 as soon as they outweigh the cost of moving
    // the rest of the data there.
    const std::uint64_t loaded = version.levels[0].loaded_bytes() + version.levels[1].loaded_bytes() + file.file_bytes;
    std::uint32_t level = sizes.last();
    if (level == 1 && version.levels[1].bytes() - version.levels[1].loaded_bytes() <= loaded) return 2;
    while (level != 0 && !files_between(version.levels[level], file.first, file.last).empty()) --level;
    const bool is_crowded = level == 0 ? version.flushed_tables(tuning_) > tuning_.l0_compact_tables
                                       : level != sizes.last() && sizes.load(level) >= load_while_loading;
    return is_crowded ? std::nullopt : std::optional(level);
}

/// Compacts the level that exceeds its limit the most, of those in which something can be merged.
std::optional<Compaction> CompactionPicker::by_size(const Situation& situation, CompactionPlanner& planner,
                                                    LevelSizes::Limit limit) {
    const Version& version = situation.version;
    const LevelSizes sizes(version, tuning_);
    const std::size_t flushed = version.flushed_tables(tuning_);
    const bool is_one_exempt = is_flush_early_ && flushed < tuning_.l0_stop_tables;
    std::vector<std::pair<double, std::uint32_t>> scores{
        {(static_cast<double>(flushed) - (is_one_exempt ? 1 : 0)) / static_cast<double>(tuning_.l0_compact_tables), 0}};
    for (std::uint32_t level = 1; level < sizes.last(); ++level) {
        // A merge into the last level would rewrite the loaded files, and close the gaps that are left for the others.
        const bool waits = situation.is_loading && !situation.is_disk_short && level + 1 == sizes.last() &&
                           sizes.load(level) < load_while_loading;
        if (!waits) scores.emplace_back(sizes.score(level, limit), level);
    }
    std::ranges::stable_sort(scores, std::greater(), [](const auto& score) { return score.first; });
    for (const auto& [score, level] : scores) {
        if (score < 1) break;
        if (auto found = level == 0 ? planner.level_0() : cheapest_of_level(version, planner, level)) return found;
    }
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
    const std::uint64_t flushed = version.flushed_tables(tuning_);
    const std::uint64_t due = tuning_.l0_compact_tables, stop = tuning_.l0_stop_tables;
    std::uint64_t percent = flushed <= due || stop <= due ? 0 : (flushed - due) * 100 / (stop - due);
    // A compaction of level 0 normally doubles level 1. Beyond that, each further multiple of a capacity counts 25%. A
    // large level alone never causes a rejection, so it does not count in full.
    const LevelSizes sizes(version, tuning_);
    for (std::uint32_t level = 1; level < sizes.last(); ++level)
        percent = std::max(percent, static_cast<std::uint64_t>(std::clamp((sizes.load(level) - 2) * 25, 0.0, 75.0)));
    return percent;
}

}  // namespace ashlar::lsm
