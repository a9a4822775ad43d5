#include "repair/hash_tree/bucket_tree.h"

#include <algorithm>
#include <array>
#include <bit>

namespace ashlar::repair {

namespace {

/// A quarter of 2^64 tokens is 2^62, and so on down to one: the arithmetic never leaves 64 bits.
Token quarter_size(const TokenRange& tokens) {
    return (tokens.last - tokens.first) / 4 + 1;
}

}  // namespace

BucketTree::Place BucketTree::quarter(const Place& parent, unsigned which) const {
    const Token size = quarter_size(parent.tokens);
    const Token first = parent.tokens.first + size * which;
    return {nodes_[parent.node].quarters + which, {first, first + (size - 1)}};
}

BucketTree::Place BucketTree::quarter_with(const Place& parent, Token token) const {
    const int quarter_bits = std::bit_width(parent.tokens.last - parent.tokens.first) - 2;
    return quarter(parent, static_cast<unsigned>((token - parent.tokens.first) >> quarter_bits));
}

bool BucketTree::is_divided(const TokenRange& tokens) const {
    if (partitions_ == nullptr) return false;
    const auto next = std::ranges::upper_bound(*partitions_, tokens.first);
    return next != partitions_->end() && *next <= tokens.last;
}

BucketTree::Place BucketTree::bucket_with(Token token) const {
    Place at{0, whole_circle};
    while (nodes_[at.node].quarters != 0) at = quarter_with(at, token);
    return at;
}

BucketTree::Node& BucketTree::outdate(Token token) {
    Node* node = nodes_.data();
    node->fresh = false;
    // Two bits of the token for each level: the quarter of the parent that holds it.
    for (unsigned shift = 62; node->quarters != 0; shift -= 2) {
        node = &nodes_[node->quarters + ((token >> shift) & 3)];
        node->fresh = false;
    }
    node->transitions.reset();
    return *node;
}

void BucketTree::mark(Token token) {
    outdate(token).scan = 0;
}

void BucketTree::mark_range(const TokenRange& range) {
    mark_range(Place{0, whole_circle}, range);
}

void BucketTree::mark_range(const Place& place, const TokenRange& range) {
    if (!overlap(place.tokens, range)) return;
    Node& node = nodes_[place.node];
    node.fresh = false;
    node.scan = 0;
    node.transitions.reset();
    if (node.quarters == 0) return;
    for (unsigned which = 0; which < 4; ++which) mark_range(quarter(place, which), range);
}

std::uint64_t BucketTree::keys_about(const Place& place, const TokenRange& range) const {
    if (!overlap(place.tokens, range)) return 0;
    const Node& node = nodes_[place.node];
    std::uint64_t keys = 0;
    for (unsigned which = 0; node.quarters != 0 && which < 4; ++which) keys += keys_about(quarter(place, which), range);
    if (node.quarters != 0) return keys;
    // Of a bucket that the range cuts: as much as it has of its tokens, in 32 bits, so that the product fits.
    const Token all = place.tokens.last - place.tokens.first;
    const Token part = std::min(place.tokens.last, range.last) - std::max(place.tokens.first, range.first);
    const int cut = std::max(static_cast<int>(std::bit_width(all)) - 32, 0);
    return node.content.keys * ((part >> cut) + 1) / ((all >> cut) + 1);
}

BucketTree::Step BucketTree::first_of(const TokenRange& range, const Keep& keep) const {
    for (Place at{0, whole_circle};; at = quarter_with(at, range.first)) {
        const Node& node = nodes_[at.node];
        if (at.tokens.first == range.first && at.tokens.last <= range.last && node.fresh && node.content.holds(keep))
            return {at.tokens, true, node.content};
        if (node.quarters == 0) return {{range.first, std::min(range.last, at.tokens.last)}, false, {}};
    }
}

bool BucketTree::knows(TokenRange range, const Keep& keep) {
    advance(range, keep);
    for (;;) {
        const Step step = first_of(range, keep);
        if (!step.known) {
            const Step bucket = bucket_of(range.first, keep);
            if (!bucket.known || bucket.content.keys != 0) return false;
        }
        if (step.tokens.last == range.last) return true;
        range.first = step.tokens.last + 1;
    }
}

BucketTree::Step BucketTree::bucket_of(Token token, const Keep& keep) const {
    const Place at = bucket_with(token);
    const Node& bucket = nodes_[at.node];
    return {at.tokens, bucket.fresh && bucket.content.holds(keep), bucket.content};
}

void BucketTree::list_within(const Place& place, const TokenRange& range, std::vector<Place>& out) const {
    if (!overlap(place.tokens, range)) return;
    if (nodes_[place.node].quarters != 0)
        for (unsigned which = 0; which < 4; ++which) list_within(quarter(place, which), range, out);
    else if (range.first <= place.tokens.first && place.tokens.last <= range.last)
        out.push_back(place);
}

std::uint32_t BucketTree::begin(const TokenRange& tokens) {
    if (++scans_ == 0) ++scans_;
    std::vector<Place> buckets;
    list_within(Place{0, whole_circle}, tokens, buckets);
    for (const Place& bucket : buckets) nodes_[bucket.node].scan = scans_;
    return scans_;
}

BucketTree::Findings BucketTree::Findings::in(const TokenRange& range) const {
    const auto part = [&range]<class Item>(std::span<const Item> all) {
        return std::span<const Item>(std::ranges::lower_bound(all, range.first, {}, &Item::token),
                                     std::ranges::upper_bound(all, range.last, {}, &Item::token));
    };
    return {scan, part(tokens), part(transitions)};
}

void BucketTree::learn(const TokenRange& tokens, std::uint32_t begun, const ScannedBucket& found, bool finer) {
    std::vector<Place> buckets;
    list_within(Place{0, whole_circle}, tokens, buckets);
    std::erase_if(buckets, [&found](const Place& bucket) { return found.through < bucket.tokens.first; });
    for (const Place& bucket : buckets) {
        const Findings own = Findings{found, found.tokens, found.transitions}.in(bucket.tokens);
        std::uint64_t keys = 0;
        for (const TokenContent& token : own.tokens) keys += token.content.keys;
        if (nodes_[bucket.node].scan == begun)
            fill(bucket, own, finer && keys >= full_ / 4 && bucket.tokens.first != bucket.tokens.last);
        else if (is_too_large(bucket.tokens, keys) && !nodes_[bucket.node].fresh)
            cut_in_four(bucket);
    }
    // This may merge buckets, so it must wait until all of them are filled.
    for (const Place& bucket : buckets) renew_above(bucket.tokens.first);
}

/// Stores what was found in a bucket, and splits the bucket if that is too much.
void BucketTree::fill(const Place& place, const Findings& found, bool splits) {
    Node known;
    for (const TokenContent& token : found.tokens) known.content += token.content;
    if (splits || is_too_large(place.tokens, known.content.keys)) {
        cut_in_four(place);
        for (unsigned which = 0; which < 4; ++which) {
            const Place part = quarter(place, which);
            fill(part, found.in(part.tokens), false);
        }
        return renew(place);
    }
    known.fresh = place.tokens.last <= found.scan.through;
    known.content.expired = found.scan.expired;
    known.content.purged = found.scan.purged;
    if (known.fresh && found.scan.lists_all_transitions && !found.transitions.empty()) {
        std::vector<Transition> ascending;
        for (const TokenTransition& one : found.transitions) ascending.push_back(one.transition);
        std::ranges::stable_sort(ascending, {}, &Transition::at);
        known.content.expires = known.content.forgotten = no_moment;
        known.transitions = std::make_unique<TransitionQueue>(known.content);
        const std::size_t capacity = transitions_allowed(known.content);
        for (const Transition& transition : ascending) known.transitions->add(transition, capacity, known.content);
    }
    nodes_[place.node] = std::move(known);
    nodes_[place.node].writes_left = writes_allowed(place);
}

void BucketTree::cut_in_four(const Place& place) {
    std::uint32_t first = 0;
    if (!spare_.empty()) {
        first = spare_.back();
        spare_.pop_back();
    } else {
        first = static_cast<std::uint32_t>(nodes_.size());
        nodes_.resize(nodes_.size() + 4);
    }
    for (unsigned which = 0; which < 4; ++which) nodes_[first + which] = Node{};
    nodes_[place.node].quarters = first;
    nodes_[place.node].transitions.reset();
    buckets_ += 3;
}

void BucketTree::make_one(std::uint32_t node) {
    spare_.push_back(nodes_[node].quarters);
    nodes_[node].quarters = 0;
    buckets_ -= 3;
}

/// Adds up an inner node from its children.
void BucketTree::add_up(std::uint32_t at) {
    Node sum;
    sum.quarters = nodes_[at].quarters;
    sum.fresh = true;
    for (std::uint32_t child = sum.quarters; child < sum.quarters + 4; ++child) {
        const Node& part = nodes_[child];
        sum.content += part.content;
        sum.fresh = sum.fresh && part.fresh;
    }
    nodes_[at] = std::move(sum);
}

/// The same, and merges four buckets that are nearly empty and have no transitions.
void BucketTree::renew(const Place& place) {
    add_up(place.node);
    const Node& node = nodes_[place.node];
    if (!node.fresh || node.content.keys >= full_ / 4 || is_too_large(place.tokens, node.content.keys)) return;
    if (!node.content.is_timeless()) return;
    for (std::uint32_t child = node.quarters; child < node.quarters + 4; ++child)
        if (nodes_[child].quarters != 0) return;
    make_one(place.node);
    nodes_[place.node].writes_left = writes_allowed(place);
}

void BucketTree::renew_above(Token token) {
    std::array<Place, 33> path{};
    std::size_t steps = 0;
    for (Place at{0, whole_circle}; nodes_[at.node].quarters != 0; at = quarter_with(at, token)) path[steps++] = at;
    while (steps > 0) renew(path[--steps]);
}

void BucketTree::renew_all(std::uint32_t at) {
    const std::uint32_t first = nodes_[at].quarters;
    if (first == 0) return;
    for (std::uint32_t child = first; child < first + 4; ++child) renew_all(child);
    add_up(at);
}

std::vector<TokenRange> BucketTree::cut(const TokenRange& range, std::size_t most) const {
    std::vector<Place> pieces{{0, whole_circle}};
    // Descend level by level while there is room for all ranges of the next.
    for (bool further = true; further;) {
        further = false;
        std::vector<Place> next;
        for (const Place& place : pieces) {
            if (nodes_[place.node].quarters == 0) {
                next.push_back(place);
                continue;
            }
            for (unsigned which = 0; which < 4; ++which) {
                const Place part = quarter(place, which);
                if (!overlap(part.tokens, range)) continue;
                next.push_back(part);
                further = true;
            }
        }
        if (next.size() > most) break;
        pieces = std::move(next);
    }
    std::vector<TokenRange> out;
    for (const Place& place : pieces)
        out.push_back({std::max(place.tokens.first, range.first), std::min(place.tokens.last, range.last)});
    return out;
}

}  // namespace ashlar::repair
