#include "version.h"

#include <algorithm>

namespace ashlar::lsm {

std::size_t Version::flushed_tables(const Tuning& tuning) const {
    std::uint64_t eighths = 0;
    for (const TablePtr& file : levels[0]) {
        if (file->damaged()) continue;
        const TableFacts& facts = file->facts();
        eighths += facts.is_loaded() ? std::clamp<std::uint64_t>(8 * facts.file_bytes / tuning.table_bytes, 1, 8) : 8;
    }
    return eighths / 8;
}

void Version::add_table(TableId table) {
    if (!may_hold(table)) tables.insert(std::ranges::lower_bound(tables, table), table);
}

bool conceals(const RangeTombstone& range_tombstone, const Table& table) {
    if (!range_tombstone.applies_to(table.facts())) return false;
    const auto reaches = [&](const Portion& portion) { return overlap(range_tombstone.tokens, portion.tokens); };
    if (range_tombstone.table == TableId{}) return std::ranges::any_of(table.facts().portions, reaches);
    const Portion* portion = table.portion(range_tombstone.table);
    return portion != nullptr && reaches(*portion);
}

std::span<const TablePtr> files_of(std::span<const TablePtr> level, TableId table, TokenRange tokens) {
    const auto first = std::ranges::partition_point(level, [&](const TablePtr& file) {
        return file->facts().last.position() < Position{table, tokens.first};
    });
    const auto end = std::partition_point(first, level.end(), [&](const TablePtr& file) {
        return file->facts().first.position() <= Position{table, tokens.last};
    });
    return {first, end};
}

std::span<const TablePtr> files_between(std::span<const TablePtr> level, const OwnedKey& first, const OwnedKey& last) {
    const auto begin = std::ranges::partition_point(
        level, [&](const TablePtr& file) { return file->facts().last.in_tree() < first.in_tree(); });
    const auto end = std::partition_point(
        begin, level.end(), [&](const TablePtr& file) { return file->facts().first.in_tree() <= last.in_tree(); });
    return {begin, end};
}

std::size_t Version::file_count() const {
    std::size_t files = 0;
    for (const Level& level : levels) files += level.size();
    return files;
}

std::span<const Level> Version::troubled_levels() const {
    return std::span(levels).first(*troubled_files == 0 ? 0 : level_count);
}

const Table* Version::table_for(std::size_t level, const EntryKey& key) const {
    const TreeKey wanted = in_tree(key);
    const auto at = std::ranges::partition_point(
        levels[level], [&](const TablePtr& file) { return file->facts().last.in_tree() < wanted; });
    return at != levels[level].end() && (*at)->facts().first.in_tree() <= wanted ? at->get() : nullptr;
}

std::span<const TablePtr> Version::candidates(std::size_t level, TableId table, TokenRange tokens) const {
    return level == 0 ? levels[0] : files_of(levels[level], table, tokens);
}

}  // namespace ashlar::lsm
