#include "repair/hash_tree/write_tracking_engine.h"

#include "repair/hash_tree/tracked_load.h"
#include "tables/hint_record.h"

namespace ashlar::repair {

Result<Sequence> WriteTrackingEngine::apply(std::span<const Write> batch) noexcept {
    if (auto marked = forest_.saved().prepare(batch, engine_); !marked) return marked.error();
    forest_.track(batch, engine_);
    Result<Sequence> applied = engine_.apply(batch);
    if (applied) notify(batch);
    return applied;
}

Result<Sequence> WriteTrackingEngine::apply_update(const Write& write, Sequence seen) noexcept {
    const std::span<const Write> batch(&write, 1);
    if (auto marked = forest_.saved().prepare(batch, engine_); !marked) return marked.error();
    forest_.track(batch, engine_);
    Result<Sequence> applied = engine_.apply_update(write, seen);
    if (applied) notify(batch);
    return applied;
}

Result<void> WriteTrackingEngine::retire(const Retirement& retirement) noexcept {
    // Purging tombstones changes no hash, because hashes already leave out the tombstones that may be purged.
    if (!retirement.whole) return engine_.retire(retirement);
    forest_.saved().invalidate(retirement.table, retirement.tokens);
    // A failure to write the dirty mark is ignored, because dropping a range must work on a full disk. The mark is then
    // written before the next write.
    (void)forest_.saved().prepare({}, engine_);
    if (auto retired = engine_.retire(retirement); !retired) return retired;
    // The tree of a dropped table can be deleted, because a missing tree is treated as entirely stale.
    if (retirement.tokens == whole_circle)
        forest_.forget(retirement.table);
    else
        forest_.mark_range(retirement.table, retirement.tokens);
    return {};
}

std::unique_ptr<BulkLoad> WriteTrackingEngine::load(TableId table, TokenRange tokens) noexcept {
    if (tables::needs_writes(observers_, table, tokens)) return nullptr;
    std::unique_ptr<BulkLoad> load = engine_.load(table, tokens);
    return load == nullptr ? nullptr : tracked_load(std::move(load), table, engine_, forest_, observers_);
}

Result<void> WriteTrackingEngine::give_up(const BadBlock& bad) noexcept {
    const TableId table = engine_.table_of(bad);
    if (!may_lose_marks_in(bad, table)) return fail(Code::overloaded, "the saved Merkle trees are not yet invalidated");
    forest_.saved().invalidate(table, bad.tokens);
    (void)forest_.saved().prepare({}, engine_);
    if (auto given_up = engine_.give_up(bad); !given_up) return given_up;
    replacing_marks_.erase({bad.file, bad.offset});
    forest_.mark_range(table, bad.tokens);
    return {};
}

/// Whether a damaged block can be discarded now. The block may hold dirty marks (saved_buckets.h), whose loss would
/// make outdated saved buckets look valid. In that case this invalidates all saved buckets, and returns false until
/// that invalidation is durable.
bool WriteTrackingEngine::may_lose_marks_in(const BadBlock& bad, TableId table) {
    if (!are_trees_saved_ || !tables::may_hold_records(bad, table, tables::dirty_mark_token)) return true;
    if (const auto mark = replacing_marks_.find({bad.file, bad.offset}); mark != replacing_marks_.end())
        return mark->second <= engine_.synced();
    forest_.save_again();
    if (forest_.saved().prepare({}, engine_)) replacing_marks_[{bad.file, bad.offset}] = engine_.applied();
    return false;
}

}  // namespace ashlar::repair
