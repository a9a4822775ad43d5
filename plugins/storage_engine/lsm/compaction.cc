#include "compaction.h"

#include <algorithm>

namespace ashlar::lsm {
namespace {

bool any_damaged(std::span<const TablePtr> files) {
    return std::ranges::any_of(files, [](const TablePtr& file) { return file->damaged(); });
}

Position following(Position position) {
    if (position.token != ~Token{0}) return {position.table, position.token + 1};
    return {TableId{position.table.value + 1}, 0};
}

}  // namespace

std::vector<TablePtr> Compaction::replaced() const {
    std::vector<TablePtr> tables = keeps_upper() ? std::vector<TablePtr>{} : upper;
    tables.insert(tables.end(), lower.begin(), lower.end());
    return tables;
}

bool Compaction::may_fill(std::uint32_t in_level, const TableFacts& file) const {
    if (in_level != output_level || in_level == 0) return false;
    bool begins_before_end = false, ends_after_beginning = false;
    for (const auto* inputs : {&upper, &lower})
        for (const TablePtr& input : *inputs) {
            begins_before_end |= input->facts().first.in_tree() <= file.last.in_tree();
            ends_after_beginning |= file.first.in_tree() <= input->facts().last.in_tree();
        }
    return begins_before_end && ends_after_beginning;
}

std::vector<TablePtr> overlapping(const Level& level, std::span<const TablePtr> upper) {
    std::vector<const TablePtr*> found;
    for (const TablePtr& file : upper) {
        const auto near = files_between(level, file->facts().first, file->facts().last);
        for (const Portion& portion : file->facts().portions)
            for (const TablePtr& below : files_of(near, portion.table, portion.tokens))
                if (found.empty() || found.back() != &below) found.push_back(&below);
    }
    std::ranges::sort(found);
    std::vector<TablePtr> out;
    for (const TablePtr* below : found)
        if (out.empty() || out.back() != *below) out.push_back(*below);
    return out;
}

std::optional<Compaction> CompactionPlanner::in_place(std::uint32_t level, const TablePtr& file,
                                                      std::uint64_t gain_bytes) {
    const Compaction alone{Compaction::Kind::merge, level, level, {file}};
    // Dropping a small table must not rewrite more than the file that it shares.
    if (file->facts().portions.size() == 1)
        if (auto together = if_it_fits(with_small_neighbours(alone), gain_bytes)) return together;
    return if_it_fits(alone, gain_bytes);
}

std::optional<Compaction> CompactionPlanner::split(std::uint32_t level, const TablePtr& file, Position cut) {
    Compaction alone{Compaction::Kind::merge, level, level, {file}};
    alone.made = file->facts().made;
    alone.cut = cut;
    return if_it_fits(std::move(alone));
}

std::optional<Compaction> CompactionPlanner::level_0() {
    std::vector<TablePtr> upper(version_.levels[0].begin(), version_.levels[0].end());
    std::erase_if(upper, [](const TablePtr& file) { return file->damaged(); });
    // If there is no room for all of level 0, its oldest files go first.
    for (; !upper.empty(); upper.resize(upper.size() / 2))
        if (auto found = merge({Compaction::Kind::merge, 0, 1, upper})) return found;
    return {};
}

std::optional<Compaction> CompactionPlanner::into_next_level(std::uint32_t level, const TablePtr& file) {
    const std::vector<TablePtr> lower = overlapping(version_.levels[level + 1], {&file, 1});
    // A file that overlaps too much is first divided, however small it is. Its pieces end within these limits.
    if (!lower.empty() && bytes_of(lower) - lower.back()->facts().file_bytes > 2 * tuning_.overlap_bytes_max())
        return if_it_fits({Compaction::Kind::merge, level, level, {file}, {}, {}, last_position, file->facts().made});
    if (file->facts().is_loaded() && lower.size() == 1)
        if (auto found = merge({Compaction::Kind::merge, level, level + 1, with_loads_above(level, file, *lower[0])}))
            return found;
    return merge({Compaction::Kind::merge, level, level + 1, {file}});
}

/// Adds the other loaded files that lie above `lower`, so that it is not rewritten for each small one of them.
std::vector<TablePtr> CompactionPlanner::with_loads_above(std::uint32_t level, const TablePtr& file,
                                                          const Table& lower) const {
    constexpr std::size_t files_max = 16;
    std::vector<TablePtr> upper{file};
    for (const TablePtr& other : files_between(version_.levels[level], lower.facts().first, lower.facts().last)) {
        if (upper.size() == files_max || bytes_of(upper) >= tuning_.table_bytes) break;
        if (other != file && other->facts().is_loaded()) upper.push_back(other);
    }
    return upper;
}

std::optional<Compaction> CompactionPlanner::towards_older(std::uint32_t level, const TablePtr& file) {
    std::uint32_t below = level + 1;
    while (level != 0 && below < level_count && overlapping(version_.levels[below], {&file, 1}).empty()) ++below;
    if (below == level_count) return {};
    // A file that is not directly above the older entries may overlap all of the data. It is therefore first rewritten
    // to there in pieces, each of which overlaps little.
    auto found = level == 0          ? level_0()
                 : below > level + 1 ? if_it_fits({Compaction::Kind::merge, level, below - 1, {file}})
                                     : into_next_level(level, file);
    if (found && found->output_level < last_level_) found->made = file->facts().made;
    return found;
}

/// If an input has been replaced meanwhile, the compaction starts over, which is safe because merging is idempotent.
std::optional<Compaction> CompactionPlanner::part_after(const Compaction& done) {
    const Level& level = version_.levels[done.level];
    for (const TablePtr& file : done.upper)
        if (std::ranges::find(level, file) == level.end()) return {};
    Compaction rest = done;
    rest.from = following(done.to);
    rest.to = last_position;
    return merge(std::move(rest));
}

std::optional<Compaction> CompactionPlanner::merge(Compaction wanted) {
    const Level& level = version_.levels[wanted.output_level];
    wanted.lower = overlapping(level, wanted.upper);
    std::erase_if(wanted.lower, [&](const TablePtr& file) { return file->facts().last.position() < wanted.from; });
    // A part must cover each file that it replaces.
    if (!wanted.lower.empty() && wanted.lower.front()->facts().first.position() < wanted.from) return {};
    // Only the last part can purge the tombstones of `upper`, so a merge into the last level is divided only if it
    // must.
    if (wanted.level == 0 && wanted.output_level < last_level_)
        if (auto part = if_it_fits(first_part(wanted, tuning_.table_bytes / 2))) return part;

    const TableFacts& facts = wanted.upper.front()->facts();
    const bool can_move =
        wanted.level != 0 && wanted.from == Position{} && files_between(level, facts.first, facts.last).empty();
    // Moving small files as they are would leave ever more of them, except that loads come to an end.
    Compaction together = with_small_neighbours(wanted);
    if (!can_move || (facts.file_bytes < tuning_.table_bytes / 2 && !facts.is_loaded() && !together.lower.empty()))
        if (auto whole = if_it_fits(std::move(together))) return whole;
    if (can_move) wanted.kind = Compaction::Kind::move;
    if (auto whole = if_it_fits(wanted)) return whole;
    return if_it_fits(first_part(std::move(wanted), 0));
}

Compaction CompactionPlanner::first_part(Compaction whole, std::uint64_t least_bytes) const {
    std::vector<TablePtr>& lower = whole.lower;
    std::uint64_t bytes = 0;
    for (std::size_t i = 0; i + 1 < lower.size(); ++i) {
        bytes += lower[i]->facts().file_bytes;
        const Position last = lower[i]->facts().last.position();
        if (bytes < least_bytes || last == lower[i + 1]->facts().first.position()) continue;
        whole.to = last;
        lower.resize(i + 1);
    }
    return whole;
}

/// Adds the small files next to a compaction in the last level, if they could share a file with its output. The levels
/// above are cut into small files on purpose.
Compaction CompactionPlanner::with_small_neighbours(Compaction compaction) const {
    if (compaction.output_level != last_level_ || compaction.from != Position{}) return compaction;
    const TableFacts *lowest = &compaction.upper.front()->facts(), *highest = lowest;
    for (const TablePtr& file : compaction.replaced()) {
        if (file->facts().first.in_tree() < lowest->first.in_tree()) lowest = &file->facts();
        if (highest->last.in_tree() < file->facts().last.in_tree()) highest = &file->facts();
    }
    const auto joins = [&](const TablePtr& file, const TableFacts& edge, bool has_same_table) {
        const TableFacts& facts = file->facts();
        const bool is_one_table = has_same_table && facts.portions.size() == 1 && edge.portions.size() == 1;
        return !file->damaged() && (is_one_table ? facts.file_bytes < tuning_.table_bytes / 2
                                                 : facts.file_bytes + edge.file_bytes <= tuning_.shared_table_bytes());
    };
    const std::span<const TablePtr> level = version_.levels[compaction.output_level];
    const auto inside = files_between(level, lowest->first, highest->last);
    if (inside.begin() != level.begin())
        if (const TablePtr& left = inside.begin()[-1];
            joins(left, *lowest, left->facts().last.table == lowest->first.table))
            compaction.lower.insert(compaction.lower.begin(), left);
    if (inside.end() != level.end())
        if (const TablePtr& right = *inside.end();
            joins(right, *highest, right->facts().first.table == highest->last.table))
            compaction.lower.push_back(right);
    return compaction;
}

std::uint64_t CompactionPlanner::visible_bytes(std::span<const TablePtr> files) const {
    std::uint64_t bytes = bytes_of(files);
    for (const TablePtr& file : files)
        for (const Portion& portion : file->facts().portions)
            if (version_.range_tombstones->hides_all(file->facts(), portion)) bytes -= portion.bytes;
    return bytes;
}

std::optional<Compaction> CompactionPlanner::if_it_fits(Compaction compaction, std::uint64_t gain_bytes) {
    if (any_damaged(compaction.upper) || any_damaged(compaction.lower)) return {};
    if (compaction.kind != Compaction::Kind::merge) return compaction;
    // The parts of a compaction together copy all of `upper`, so the first one needs the room for that.
    const std::uint64_t upper_bytes = compaction.from == Position{} ? visible_bytes(compaction.upper) : 0;
    if (upper_bytes + visible_bytes(compaction.lower) - std::min(gain_bytes, upper_bytes) <= room_bytes_)
        return compaction;
    lacked_room_ = true;
    return {};
}

}  // namespace ashlar::lsm
