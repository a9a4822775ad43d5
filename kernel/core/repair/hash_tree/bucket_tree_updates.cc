// The methods that keep the leaf hashes of a Merkle tree (BucketTree) up to date through writes, expiries and purges.
#include "kit/hash.h"
#include "repair/hash_tree/bucket_tree.h"

namespace ashlar::repair {
namespace {

/// A leaf's hash follows at least this many writes before it is left to a rescan, which costs at least as much.
constexpr std::uint32_t writes_allowed_least = 16;
/// A large key group is measured again when about one in this many of its keys has been written or has expired.
constexpr std::uint32_t watched_part = 16;

}  // namespace

/// Returns how many writes are applied to a leaf's hash before the leaf is marked stale and left to a rescan. That is
/// 0.5 to 2.5 writes per key, and varies so that evenly written leaves do not all become stale at once.
std::uint32_t BucketTree::writes_allowed(const Place& bucket) const {
    const std::uint32_t keys = nodes_[bucket.node].content.keys;
    if (keys >= watched_) return keys / watched_part;
    const std::uint64_t spread = kit::hash64({}, bucket.tokens.first + scans_) % (2 * std::uint64_t{keys} + 1);
    return writes_allowed_least + keys / 2 + static_cast<std::uint32_t>(spread);
}

std::size_t BucketTree::transitions_allowed(const Content& bucket) const {
    return bucket.keys >= watched_ ? std::min<std::size_t>(capacity_, bucket.keys / watched_part + 1) : capacity_;
}

void BucketTree::count_write(Token token) {
    Node& bucket = nodes_[bucket_with(token).node];
    if (bucket.fresh && bucket.writes_left-- == 0) outdate(token);
}

bool BucketTree::replace(Node& bucket, const EntryTimeline& before, const EntryTimeline& after) const {
    Content& content = bucket.content;
    content += after.stored - before.stored;
    if (bucket.transitions == nullptr && !(before.transitions.empty() && after.transitions.empty()))
        bucket.transitions = std::make_unique<TransitionQueue>(content);
    for (const Transition& transition : before.transitions)
        if (!bucket.transitions->remove(transition, content)) return false;
    const std::size_t capacity = transitions_allowed(content);
    for (const Transition& transition : after.transitions) bucket.transitions->add(transition, capacity, content);
    return static_cast<std::int32_t>(content.keys) >= 0 && content.tombstones <= content.keys;
}

void BucketTree::update(Token token, const EntryTimeline& before, const EntryTimeline& after) {
    const Place place = bucket_with(token);
    Node& bucket = nodes_[place.node];
    if (!bucket.fresh) return;
    const Content was = bucket.content;
    if (!replace(bucket, before, after)) {
        bucket.content = was;
        outdate(token);
        return;
    }
    // An inner node's time of its next expiry or purge may now be too early, which advance() corrects later.
    Content change = bucket.content;
    change += Delta{} - was.totals();
    for (Place at{0, whole_circle}; at.node != place.node; at = quarter_with(at, token)) {
        nodes_[at.node].content += change;
        nodes_[at.node].has_changed = true;
    }
    bucket.has_changed = true;
    const std::uint32_t keys = bucket.content.keys;
    if (is_too_large(place.tokens, keys) || (was.keys < watched_ && watched_ <= keys)) outdate(token);
}

void BucketTree::advance(const Place& place, const TokenRange& range, const Keep& keep) {
    Node& node = nodes_[place.node];
    if (!overlap(place.tokens, range)) return;
    if (node.fresh && !node.content.has_due_transitions(keep)) return;
    if (node.quarters == 0) {
        if (node.transitions == nullptr) return;
        node.has_changed = true;
        return node.transitions->advance(keep, node.content);
    }
    for (unsigned which = 0; which < 4; ++which) advance(quarter(place, which), range, keep);
    add_up(place.node);
}

}  // namespace ashlar::repair
