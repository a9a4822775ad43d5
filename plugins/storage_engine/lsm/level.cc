#include "level.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace ashlar::lsm {

Level::Level(std::vector<TablePtr> files)
    : list_(std::make_shared<const std::vector<TablePtr>>(std::move(files))), files_(*list_) {
    for (const TablePtr& file : files_) {
        const TableFacts& facts = file->facts();
        bytes_ += facts.file_bytes;
        loaded_bytes_ += facts.is_loaded() ? facts.file_bytes : 0;
        memory_bytes_ += file->memory_bytes();
        for (const Portion& portion : facts.portions) entries_ += portion.entries;
    }
}

bool Level::is_disjoint() const {
    return std::ranges::adjacent_find(files_, [](const TablePtr& a, const TablePtr& b) {
               return b->facts().first.in_tree() <= a->facts().last.in_tree();
           }) == files_.end();
}

void insert_files(LevelArray& levels, std::size_t level, std::span<const TablePtr> added) {
    if (added.empty()) return;
    std::vector<TablePtr> files(levels[level].begin(), levels[level].end());
    const auto middle = files.insert(files.end(), added.begin(), added.end());
    if (level != 0) {
        const auto first_key = [](const TablePtr& file) { return file->facts().first.in_tree(); };
        std::ranges::sort(middle, files.end(), {}, first_key);
        std::ranges::inplace_merge(files, middle, {}, first_key);
    }
    levels[level] = Level(std::move(files));
}

std::size_t remove_files(LevelArray& levels, std::span<const TablePtr> removed) {
    const std::set<TablePtr> leaving(removed.begin(), removed.end());
    const auto leaves = [&](const TablePtr& file) { return leaving.contains(file); };
    std::size_t found = 0;
    for (Level& level : levels) {
        if (found == leaving.size() || std::ranges::none_of(level, leaves)) continue;
        std::vector<TablePtr> kept;
        std::ranges::remove_copy_if(level, std::back_inserter(kept), leaves);
        found += level.size() - kept.size();
        level = Level(std::move(kept));
    }
    return found;
}

}  // namespace ashlar::lsm
