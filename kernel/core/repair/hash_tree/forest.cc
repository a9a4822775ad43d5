#include "repair/hash_tree/forest.h"

#include <algorithm>
#include <utility>

#include "tables/table_usage.h"

namespace ashlar::repair {
namespace {

/// The memory budget for the queued expiries and purges of all buckets. Each bucket gets a minimum even beyond it.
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
        if (waiting() >= waiting_most_ || !waiting_.add(write.key, engine, lookup_threads_))
            tree->mark(write.key.token);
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

void HashTrees::restore(SavedBuckets saved) {
    saved_ = std::move(saved);
    trees_.clear();
    std::map<TableId, std::vector<BucketTree::Bucket>> by_table;
    for (const auto& [place, bucket] : saved_.buckets())
        by_table[bucket.table].push_back({bucket.tokens, bucket.content});
    for (const auto& [table, buckets] : by_table) tree(table).restore(buckets);
}

std::vector<SavedBucket> HashTrees::take_changed(std::size_t most, bool& has_more) {
    std::vector<SavedBucket> out;
    has_more = false;
    for (auto& [table, tree] : trees_) {
        std::vector<BucketTree::Bucket> changed;
        has_more = !tree.take_changed(most, changed) || has_more;
        for (const BucketTree::Bucket& bucket : changed) out.push_back({table, bucket.tokens, bucket.content});
    }
    if (out.empty()) return out;
    // Leave out buckets that have pending writes. They are reported as changed again once those writes are applied.
    std::vector<bool> lacks_write(out.size());
    const auto end_of = [](const SavedBucket& bucket) { return std::pair(bucket.table, bucket.tokens.last); };
    for (const WrittenKeys* batch : {&waiting_, updating_.get()}) {
        if (batch == nullptr) continue;
        for (const WrittenKeys::Key& key : batch->keys()) {
            const auto at = std::ranges::lower_bound(out, std::pair(key.table, key.token), {}, end_of);
            if (at != out.end() && at->table == key.table && at->tokens.holds(key.token))
                lacks_write[static_cast<std::size_t>(at - out.begin())] = true;
        }
    }
    std::vector<SavedBucket> complete;
    for (std::size_t i = 0; i < out.size(); ++i)
        if (!lacks_write[i]) complete.push_back(out[i]);
    return complete;
}

void HashTrees::save_again() {
    saved_.invalidate_file();
    note_all_changed();
}

void HashTrees::note_all_changed() {
    for (auto& [table, tree] : trees_) tree.note_all_changed();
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
