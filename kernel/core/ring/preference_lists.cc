#include "ring/preference_lists.h"

#include <algorithm>
#include <bit>
#include <limits>

#include "ring/machines.h"

namespace ashlar::ring {
namespace {

bool lists_owners_once(const Walk& walk) {
    if (walk.owners > walk.nodes.size()) return false;
    const auto first = walk.nodes.begin(), end = first + walk.owners;
    return std::all_of(first, end, [&](NodeId node) { return std::count(first, end, node) == 1; });
}

std::size_t hash_of_list(const Walk& walk) {
    std::uint64_t hash = 0;
    for (const NodeId node : walk.nodes) hash = (std::rotl(hash, 23) ^ node.value) * 0x9e3779b97f4a7c15;
    return static_cast<std::size_t>(hash >> 32);
}

template <class T>
std::size_t bytes_in(const std::vector<T>& elements) {
    return elements.capacity() * sizeof(T);
}

}  // namespace

std::shared_ptr<const PreferenceLists> PreferenceLists::of(const Replicator& replicator, const Ring& ring,
                                                           const Replication& replication) {
    const std::shared_ptr<const Ring> borrowed(std::shared_ptr<const Ring>(), &ring);
    auto lists = std::make_shared<PreferenceLists>(borrowed, replication);
    lists->compute(replicator);
    return lists;
}

void PreferenceLists::compute(const Replicator& replicator) {
    if (!begins_.empty()) return;
    begins_.emplace_back();
    for (const Member& member : ring_->members) nodes_.push_back(member.node);
    const kit::MemberIndex index(ring_->members);
    const auto index_of = [&](NodeId node) {
        const std::size_t member = index.of(node);
        if (member < ring_->members.size()) return member;
        const auto at = static_cast<std::size_t>(std::ranges::find(nodes_, node) - nodes_.begin());
        if (at == nodes_.size()) nodes_.push_back(node);
        return at;
    };
    // In a small cluster many partitions have the same list. Storing it only once keeps it in the CPU cache.
    constexpr std::uint32_t unused = ~std::uint32_t{0};
    std::vector<std::uint32_t> by_hash(std::bit_ceil(ring_->claims.size() * 2 + 1), unused);
    ReplicaPlacer placer(replicator, *ring_);
    Walk walk;
    std::vector<std::uint16_t> fallbacks;
    list_of_.reserve(ring_->claims.size());
    for (std::uint32_t partition = 0; partition < ring_->claims.size(); ++partition) {
        placer.place(ring_->claims[partition].first, replication_, walk);
        has_distinct_owners_ = has_distinct_owners_ && lists_owners_once(walk);
        const auto replicas = std::span(walk.nodes).first(std::min<std::size_t>(walk.owners, walk.nodes.size()));
        fallbacks.clear();
        for (const NodeId node : std::span(walk.nodes).subspan(replicas.size()))
            if (const std::size_t at = index_of(node); at <= std::numeric_limits<std::uint16_t>::max())
                fallbacks.push_back(static_cast<std::uint16_t>(at));
        // `by_hash` is a hash table of the distinct lists. Each slot holds the first partition that had the list.
        const auto has_this_list = [&](std::uint32_t earlier) {
            return std::ranges::equal(owners(earlier), replicas) &&
                   std::ranges::equal(fallbacks_of(list_of_[earlier]), fallbacks);
        };
        const std::size_t mask = by_hash.size() - 1;
        std::size_t slot = hash_of_list(walk) & mask;
        while (by_hash[slot] != unused && !has_this_list(by_hash[slot])) slot = (slot + 1) & mask;
        if (by_hash[slot] != unused) {
            list_of_.push_back(list_of_[by_hash[slot]]);
        } else {
            by_hash[slot] = partition;
            list_of_.push_back(static_cast<std::uint32_t>(distinct()));
            owners_.insert(owners_.end(), replicas.begin(), replicas.end());
            fallbacks_.insert(fallbacks_.end(), fallbacks.begin(), fallbacks.end());
            begins_.push_back(
                {static_cast<std::uint32_t>(owners_.size()), static_cast<std::uint32_t>(fallbacks_.size())});
        }
        for (const NodeId owner : replicas) owned_[owner].push_back(partition);
    }
    begins_.shrink_to_fit();
    owners_.shrink_to_fit();
    fallbacks_.shrink_to_fit();
    for (auto& [node, partitions] : owned_) {
        partitions.shrink_to_fit();
        are_owners_members_ = are_owners_members_ && index.of(node) < ring_->members.size();
    }
}

std::span<const std::uint16_t> PreferenceLists::fallbacks_of(std::uint32_t list) const {
    return {fallbacks_.data() + begins_[list].fallbacks, fallbacks_.data() + begins_[list + 1].fallbacks};
}

Walk PreferenceLists::walk(std::size_t partition) const {
    const std::span<const NodeId> replicas = owners(partition);
    const std::span<const std::uint16_t> fallbacks = fallbacks_of(list_of_[partition]);
    Walk out;
    out.owners = static_cast<std::uint32_t>(replicas.size());
    out.nodes.reserve(replicas.size() + fallbacks.size());
    out.nodes.assign(replicas.begin(), replicas.end());
    for (const std::uint16_t index : fallbacks) out.nodes.push_back(nodes_[index]);
    return out;
}

std::span<const std::uint32_t> PreferenceLists::owned_by(NodeId node) const {
    const auto found = owned_.find(node);
    return found == owned_.end() ? std::span<const std::uint32_t>() : found->second;
}

std::size_t PreferenceLists::bytes() const {
    std::size_t sum =
        bytes_in(list_of_) + bytes_in(begins_) + bytes_in(owners_) + bytes_in(fallbacks_) + bytes_in(nodes_);
    for (const auto& owner : owned_) sum += sizeof(owner) + bytes_in(owner.second);
    return sum;
}

}  // namespace ashlar::ring
