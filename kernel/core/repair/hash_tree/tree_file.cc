#include "repair/hash_tree/tree_file.h"

#include <algorithm>
#include <utility>

#include "base/whole_file.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::repair {
namespace {

const std::string trees_name = "trees";
const std::string new_trees_name = "trees.new";
/// This is more than the largest file that TreeSaver writes.
constexpr std::uint64_t trees_bytes_max = 512 << 20;

Result<void> remove_if_present(Disk& disk, const std::string& name) {
    auto removed = disk.remove(name);
    if (removed || removed.error().code == Code::not_found) return {};
    return fail(removed.error().code, kit::text(name, ": ", removed.error().detail));
}

}  // namespace

Result<SavedTrees> TreeFile::read(const ledger::State& state, StorageEngine& engine) {
    const auto bytes = base::read_whole_file(disk_, trees_name, trees_bytes_max);
    if (!bytes) return bytes.error().code == Code::not_found ? fail(Code::not_found, "none were saved") : bytes.error();
    auto trees = read_trees(*bytes);
    if (!trees) return trees;
    if (trees->header.node != state.node) return fail(Code::conflict, "the saved file belongs to another node");
    if (trees->header.life != state.life() || trees->header.engine != kit::hash64(state.engine))
        return fail(Code::conflict, "the saved file is not from the last run of this node");
    if (trees->as_of > engine.applied())
        return fail(Code::conflict, kit::text("the saved file covers ", trees->as_of,
                                              " writes, but the storage engine has only ", engine.applied()));
    const auto marks_read = read_dirty_marks(*engine.snapshot(), [&](const DirtyMark& mark) {
        trees->buckets.erase(mark);
        // The dirty marks of a dropped table can be discarded, because its ID is never used again.
        if (mark.table != TableId{} && std::ranges::count(state.agreed.tables, mark.table, &port::Table::id) == 0)
            trees->buckets.discard(mark);
    });
    if (!marks_read) return marks_read.error();
    return trees;
}

Result<void> TreeFile::load(const ledger::State& state, StorageEngine& engine) {
    loaded_ = read(state, engine);
    return loaded_ ? remove_if_present(disk_, new_trees_name) : remove();
}

Result<void> TreeFile::remove() {
    for (const std::string& name : {trees_name, new_trees_name})
        if (auto removed = remove_if_present(disk_, name); !removed) return removed;
    return disk_.sync_directory("");
}

Result<SavedTrees> TreeFile::take() {
    return std::exchange(loaded_, fail(Code::not_found, "the saved file has already been read"));
}

Result<void> TreeFile::begin(const TreeHeader& header) {
    abandon();
    auto created = disk_.create(new_trees_name);
    if (!created) return created.error();
    file_ = std::move(*created);
    return file_->append(encode_tree_header(header));
}

Result<void> TreeFile::append(std::span<const SavedBucket> buckets, WallTime now) {
    if (auto appended = file_->append(encode_tree_chunk(buckets, now, file_->size())); !appended) return appended;
    return file_->sync();
}

Result<void> TreeFile::publish() {
    if (auto renamed = disk_.rename(new_trees_name, trees_name); !renamed) return renamed;
    return disk_.sync_directory("");
}

void TreeFile::abandon() {
    file_.reset();
    (void)disk_.remove(new_trees_name);
}

}  // namespace ashlar::repair
