#include "repair/hash_tree/bucket_scan.h"

#include <algorithm>

#include "repair/hash_tree/entry_timeline.h"

namespace ashlar::repair {
namespace {

/// An entry takes about as much time to hash as this many bytes do.
constexpr std::uint64_t entry_charge_bytes = 200;
/// Bounds the memory of a scan that meets a very large key group.
constexpr std::size_t transitions_most = 65'536;

}  // namespace

BucketScan::BucketScan(TableId table, const TokenRange& tokens, const Keep& keep, std::size_t most,
                       const TokenSize& large_from)
    : keep_(keep), most_(most), large_from_(large_from) {
    range_.tokens = tokens;
    range_.table = range_.after_table = table;
    found_.through = tokens.last;
    found_.lists_all_transitions = true;
}

Result<bool> BucketScan::step(const Snapshot& snapshot, const Joiner& joiner, std::uint64_t budget_bytes) {
    auto cursor = snapshot.scan(range_);
    if (!cursor) return cursor.error();
    for (const std::uint64_t began = bytes_;;) {
        auto more = (*cursor)->next();
        if (!more) return more.error();
        if (!*more) return true;
        const EntryKey at = (*cursor)->key();
        if (found_.tokens.size() == most_ && found_.tokens.back().token != at.token) {
            found_.through = at.token - 1;
            return true;
        }
        if (auto added = add_entry(joiner, at, (*cursor)->entry()); !added) return added.error();
        if (bytes_ - began < budget_bytes) continue;
        range_.resume = true;
        range_.after_token = at.token;
        range_.after_key = at.key;
        return false;
    }
}

Result<void> BucketScan::add_entry(const Joiner& joiner, const EntryKey& key, View entry) {
    bytes_ += entry_charge_bytes + key.key.size() + entry.size();
    const auto timeline = timeline_of(joiner, key.table, key.key, entry);
    if (!timeline) return timeline.error();
    Content content;
    content += timeline->stored;
    for (const Transition& transition : timeline->transitions) {
        if (transition.is_due(keep_)) {
            content.include(transition);
            continue;
        }
        content.next(transition.kind) = std::min(content.next(transition.kind), transition.at);
        if (found_.transitions.size() == transitions_most) found_.lists_all_transitions = false;
        if (found_.lists_all_transitions) found_.transitions.push_back({key.token, transition});
    }
    found_.expired = std::max(found_.expired, content.expired);
    found_.purged = std::max(found_.purged, content.purged);
    if (content.keys == 0) return {};
    if (found_.tokens.empty() || found_.tokens.back().token != key.token) {
        found_.tokens.push_back(TokenContent{key.token, {}});
        size_ = {0, 0};
    }
    found_.tokens.back().content += content;
    if (content.tombstones == 0) note_size(key, entry.size());
    return {};
}

void BucketScan::note_size(const EntryKey& key, std::size_t entry_bytes) {
    size_ = {size_.keys + 1, size_.bytes + key.key.size() + entry_bytes};
    if (size_.keys < large_from_.keys && size_.bytes < large_from_.bytes) return;
    std::vector<LargeToken>& large = found_.large;
    if (large.empty() || large.back().token != key.token) large.push_back({key.token, Bytes(key.key), {}});
    large.back().size = size_;
}

}  // namespace ashlar::repair
