#include "repair/hash_tree/saved_buckets.h"

#include <algorithm>
#include <iterator>

#include "kit/invariant.h"
#include "tables/hint_record.h"

namespace ashlar::repair {
namespace {

constexpr Sequence after_all_writes = ~Sequence{0};
/// The records that invalidate saved buckets (dirty marks) are written this many at a time, which any engine accepts.
constexpr std::size_t marks_per_batch = 256;

/// Returns the engine key of a dirty mark. It has the format of a hint's key, so older releases can compact it too.
Bytes key_of(const DirtyMark& mark) {
    return tables::encode_hint_key({NodeId{mark.tokens.last}, EntryKey{mark.tokens.first, mark.table, {}}});
}

/// Writes the dirty marks to the engine and empties the list. With `are_obsolete`, the engine may then purge them.
Result<void> write_marks(std::vector<DirtyMark>& marks, bool are_obsolete, StorageEngine& engine) {
    while (!marks.empty()) {
        const std::size_t count = std::min(marks.size(), marks_per_batch);
        std::vector<std::pair<Bytes, Bytes>> records;
        for (const DirtyMark& mark : std::span(marks).last(count))
            records.emplace_back(key_of(mark), are_obsolete ? tables::encode_hint({mark.sequence, mark.sequence, 0})
                                                            : tables::encode_hint({engine.applied() + 1, 0, 0}));
        std::vector<Write> writes;
        for (const auto& [key, record] : records)
            writes.push_back({EntryKey{tables::dirty_mark_token, tables::hint_table, key}, record});
        const Sequence before = engine.applied();
        const auto applied = engine.apply(writes);
        if (!applied) return applied.error();
        kit::invariant(before < *applied, "a dirty mark is stored after every write that a saved bucket includes");
        marks.resize(marks.size() - count);
    }
    return {};
}

}  // namespace

Result<void> read_dirty_marks(const Snapshot& snapshot, const std::function<void(const DirtyMark&)>& visit) {
    ScanRange range;
    range.table = tables::hint_table;
    range.tokens = {tables::dirty_mark_token, tables::dirty_mark_token};
    const auto cursor = snapshot.scan(range);
    if (!cursor) return cursor.error();
    for (;;) {
        const auto more = (*cursor)->next();
        if (!more) return more.error();
        if (!*more) return {};
        const auto key = tables::decode_hint_key((*cursor)->key().key);
        const auto record = tables::decode_hint((*cursor)->entry());
        if (!key || !record) return fail(Code::corrupt, "a dirty mark is damaged");
        if (record->open()) visit({key->key.table, {key->key.token, key->owner.value}, record->pending});
    }
}

Result<void> SavedBuckets::prepare(std::span<const Write> batch, StorageEngine& engine) {
    for (const Write& write : batch) {
        if (buckets_.empty()) break;
        const TokenRange token{write.key.token, write.key.token};
        const auto at = first_overlapping(write.key.table, token);
        if (!overlaps(at, write.key.table, token)) continue;
        owed_.push_back({write.key.table, at->second.tokens});
        buckets_.erase(at);
    }
    if (owed_.empty() && obsolete_.empty()) return {};
    if (auto written = write_marks(owed_, false, engine); !written) return written;
    return write_marks(obsolete_, true, engine);
}

void SavedBuckets::invalidate(TableId table, const TokenRange& tokens) {
    if (erase({table, tokens, after_all_writes})) owed_.push_back({table, tokens});
}

void SavedBuckets::hold(TableId table, const TokenRange& tokens) {
    invalidate(table, tokens);
    held_.emplace_back(table, tokens);
}

void SavedBuckets::release(TableId table, const TokenRange& tokens) {
    const auto at = std::ranges::find(held_, std::pair(table, tokens));
    kit::invariant(at != held_.end(), "only a range of saved buckets that is held is released");
    held_.erase(at);
}

void SavedBuckets::invalidate_file() {
    buckets_.clear();
    owed_.assign({DirtyMark{TableId{}, whole_circle}});
}

/// Smaller saved buckets inside the new one need no dirty mark, because any later mark for the new one covers them too.
bool SavedBuckets::make_way(const SavedBucket& bucket) {
    for (const auto& [table, tokens] : held_)
        if (table == bucket.table && overlap(tokens, bucket.tokens)) return false;
    const auto at = first_overlapping(bucket.table, bucket.tokens);
    if (!overlaps(at, bucket.table, bucket.tokens)) return buckets_.size() < buckets_most;
    const SavedBucket old = at->second;
    if (old.tokens == bucket.tokens) return old.content != bucket.content;
    if (old.tokens.first < bucket.tokens.first || bucket.tokens.last < old.tokens.last)
        invalidate(old.table, old.tokens);
    return true;
}

void SavedBuckets::add(const SavedBucket& bucket) {
    kit::invariant(bucket.table != TableId{}, "a saved bucket belongs to one table");
    erase({bucket.table, bucket.tokens, after_all_writes});
    buckets_.emplace(std::pair(bucket.table, bucket.tokens.first), bucket);
}

bool SavedBuckets::erase(const DirtyMark& mark) {
    const auto is_invalid = [&mark](const Buckets::value_type& one) {
        return overlap(one.second.tokens, mark.tokens) && one.second.as_of < mark.sequence;
    };
    if (mark.table == TableId{}) return std::erase_if(buckets_, is_invalid) != 0;
    const std::size_t before = buckets_.size();
    for (auto at = first_overlapping(mark.table, mark.tokens); overlaps(at, mark.table, mark.tokens);)
        at = is_invalid(*at) ? buckets_.erase(at) : std::next(at);
    return buckets_.size() != before;
}

SavedBuckets::Buckets::iterator SavedBuckets::first_overlapping(TableId table, const TokenRange& tokens) {
    const auto after = buckets_.upper_bound({table, tokens.first});
    return after != buckets_.begin() && overlaps(std::prev(after), table, tokens) ? std::prev(after) : after;
}

bool SavedBuckets::overlaps(Buckets::const_iterator at, TableId table, const TokenRange& tokens) const {
    return at != buckets_.end() && at->second.table == table && overlap(at->second.tokens, tokens);
}

}  // namespace ashlar::repair
