// The methods with which a Merkle tree (BucketTree) computes the data size of a token range.
#include <algorithm>

#include "repair/hash_tree/bucket_tree.h"

namespace ashlar::repair {
namespace {

/// Expiries are applied to the hashes only after this delay. A comparison asks for the hashes as of its start time, and
/// a leaf that already reflects later expiries would have to be rescanned.
constexpr Duration advance_delay = seconds(30);
/// A leaf whose hash reflects expiries this far in the future was computed under a wrong clock, and is rescanned.
constexpr Duration expired_lead_most = seconds(60);

}  // namespace

void BucketTree::add_size(const TokenRange& range, WallTime now, Size& size) {
    advance(range, Keep{WallTime{now.us - advance_delay.us}, WallTime{0}});
    add_size(Place{0, whole_circle}, range, now, size);
}

void BucketTree::add_size(const Place& place, const TokenRange& range, WallTime now, Size& size) const {
    if (!overlap(place.tokens, range)) return;
    const Node& node = nodes_[place.node];
    const TokenRange part{std::max(place.tokens.first, range.first), std::min(place.tokens.last, range.last)};
    std::optional<Content> known;
    if (node.fresh && node.content.expired <= now + expired_lead_most &&
        (part == place.tokens || node.content.bytes == 0)) {
        if (node.content.expires > now)
            known = node.content;
        else if (node.transitions != nullptr)
            known = node.transitions->after_expiries(now, node.content);
    }
    if (known) {
        size.bytes += known->bytes;
        size.expires = std::min(size.expires, known->expires);
    } else if (node.quarters == 0) {
        size.unknown.push_back(part);
    } else {
        for (unsigned which = 0; which < 4; ++which) add_size(quarter(place, which), range, now, size);
    }
}

}  // namespace ashlar::repair
