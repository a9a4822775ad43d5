// The methods with which a Merkle tree (BucketTree) reports its changed leaves, and restores saved ones.
#include "repair/hash_tree/bucket_tree.h"

namespace ashlar::repair {

bool BucketTree::take_changed(const Place& place, std::size_t& most, std::vector<Bucket>& out) {
    Node& node = nodes_[place.node];
    if (!node.has_changed) return true;
    if (most == 0) return false;
    if (node.quarters == 0) {
        --most;
        // A leaf that may hold an oversized key group is not saved. That forces a scan after the next start, which is
        // the only way to learn the group's name again (large_tokens.h).
        if (node.fresh && node.content.keys <= full_ && node.content.keys < watched_)
            out.push_back({place.tokens, node.content});
    }
    for (unsigned which = 0; node.quarters != 0 && which < 4; ++which)
        if (!take_changed(quarter(place, which), most, out)) return false;
    node.has_changed = false;
    return true;
}

void BucketTree::note_all_changed() {
    for (Node& node : nodes_) node.has_changed = true;
}

void BucketTree::restore(std::span<const Bucket> buckets) {
    for (const Bucket& bucket : buckets) {
        Place at{0, whole_circle};
        for (; at.tokens != bucket.tokens; at = quarter_with(at, bucket.tokens.first))
            if (nodes_[at.node].quarters == 0) cut_in_four(at);
        Node& node = nodes_[at.node];
        node.content = bucket.content;
        node.fresh = true;
        node.writes_left = writes_allowed(at);
    }
    renew_all(0);
    for (Node& node : nodes_) node.has_changed = false;
}

}  // namespace ashlar::repair
