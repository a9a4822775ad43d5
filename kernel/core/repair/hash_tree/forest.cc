#include "repair/hash_tree/forest.h"

#include <algorithm>
#include <utility>

#include "tables/table_usage.h"

namespace ashlar::repair {
namespace {

/// For the transitions of all buckets, unless there are so many buckets that each has the minimum.
constexpr std::size_t transition_memory_bytes = 64 << 20;

}  // namespace

BucketTree* HashTrees::find(TableId table) {
    const auto at = trees_.find(table);
    return at == trees_.end() ? nullptr : &at->second;
}

void HashTrees::track(std::span<const Write> batch, StorageEngine& engine) {
    for (const Write& write : batch) {
        BucketTree* tree = find(write.key.table);
        if (tree == nullptr) continue;
        tree->note_written(write.key.key.size() + tables::counted_bytes(write.entry));
        if (waiting() >= waiting_most_ || !waiting_.add(write.key, engine)) tree->mark(write.key.token);
    }
}

void HashTrees::mark_range(TableId table, const TokenRange& tokens) {
    for (auto& [id, tree] : trees_)
        if (id == table || table == TableId{}) tree.mark_range(tokens);
}

std::shared_ptr<const WrittenKeys> HashTrees::begin_update() {
    updating_ = std::make_shared<WrittenKeys>(std::exchange(waiting_, {}));
    updating_->sort();
    for (const WrittenKeys::Key& key : updating_->keys())
        if (BucketTree* tree = find(key.table)) tree->count_write(key.token);
    updating_->erase_if([this](const WrittenKeys::Key& key) {
        const BucketTree* tree = find(key.table);
        return tree == nullptr || !tree->follows(key.token);
    });
    return updating_;
}

void HashTrees::end_update(const std::vector<std::optional<WrittenKeys::Change>>& changes) {
    const std::shared_ptr<const WrittenKeys> updated = std::move(updating_);
    for (std::size_t i = 0; i < updated->keys().size(); ++i) {
        const WrittenKeys::Key& key = updated->keys()[i];
        BucketTree* tree = find(key.table);
        if (tree == nullptr) continue;
        if (i < changes.size() && changes[i])
            tree->update(key.token, changes[i]->before, changes[i]->after);
        else
            tree->mark(key.token);
    }
}

void HashTrees::abandon_waiting() {
    for (const WrittenKeys::Key& key : waiting_.keys())
        if (BucketTree* tree = find(key.table)) tree->mark(key.token);
    waiting_ = {};
}

void HashTrees::configure(TableId table, BucketTree& tree) const {
    tree.divide(partitions_);
    tree.watch_from(watched_tables_.contains(table) ? watched_keys_ : ~std::uint32_t{0});
    tree.limit_transitions(transitions_);
}

BucketTree& HashTrees::tree(TableId table) {
    const auto [at, is_new] = trees_.try_emplace(table, full_);
    if (is_new) configure(table, at->second);
    return at->second;
}

void HashTrees::divide(BucketTree::Partitions partitions) {
    partitions_ = std::move(partitions);
    for (auto& [table, tree] : trees_) configure(table, tree);
}

void HashTrees::watch(std::set<TableId> tables, std::uint32_t keys) {
    watched_tables_ = std::move(tables);
    watched_keys_ = keys;
    for (auto& [table, tree] : trees_) configure(table, tree);
}

void HashTrees::plant(std::map<TableId, BucketTree> trees) {
    trees_ = std::move(trees);
    for (auto& [table, tree] : trees_) configure(table, tree);
}

std::size_t HashTrees::buckets() const {
    std::size_t sum = 0;
    for (const auto& [table, tree] : trees_) sum += tree.buckets();
    return sum;
}

void HashTrees::share_transition_memory() {
    const std::size_t each = transition_memory_bytes / (2 * TransitionQueue::transition_bytes) / (buckets() + 1);
    const std::size_t share = std::clamp(each, transitions_least, transitions_most);
    if (std::exchange(transitions_, share) == share) return;
    for (auto& [table, tree] : trees_) configure(table, tree);
}

}  // namespace ashlar::repair
