#include "ring/ring_cache.h"

#include <algorithm>
#include <utility>

namespace ashlar::ring {

std::shared_ptr<const Topology> RingCache::find(const std::function<bool(const Topology&)>& matches) {
    std::erase_if(topologies_, [](const auto& topology) { return topology.expired(); });
    for (const auto& known : topologies_)
        if (auto topology = known.lock(); topology != nullptr && matches(*topology)) return topology;
    return nullptr;
}

std::shared_ptr<const Topology> RingCache::topology(const Ring& ring, Epoch epoch, const std::string& replicator) {
    auto out = find([&](const Topology& known) {
        return !known.moves() && known.ring()->epoch == epoch && known.replicator(0) == replicator &&
               same_layout(*known.ring(), ring);
    });
    if (out != nullptr) return out;
    auto copy = std::make_shared<Ring>(ring);
    copy->epoch = epoch;
    out = std::make_shared<const Topology>(std::move(copy), replicator);
    topologies_.push_back(out);
    return out;
}

std::shared_ptr<const Topology> RingCache::topology(const Ring& wanted, const port::RingMove& move,
                                                    const std::string& replicator,
                                                    const std::function<std::vector<Member>()>& members) {
    auto out = find([&](const Topology& known) {
        return known.moves() && known.ring()->epoch == wanted.epoch &&
               known.replicator(move.former.size()) == replicator && same_layout(*known.layouts().back(), wanted) &&
               known.move() == move;
    });
    if (out != nullptr) return out;
    out = std::make_shared<const Topology>(wanted, members(), move, replicator);
    topologies_.push_back(out);
    return out;
}

/// Finds the cached lists of a ring. If several entries match, it prefers an entry that is already computed.
RingCache::Reserved RingCache::find(const std::string& name, const Ring& ring, const Replication& replication) {
    std::erase_if(lists_, [](const Entry& entry) { return entry.lists.expired(); });
    Reserved out;
    for (const Entry& entry : lists_) {
        auto lists = entry.lists.lock();
        if (lists == nullptr || entry.replicator != name || lists->replication() != replication ||
            !same_layout(lists->ring(), ring))
            continue;
        out = {std::move(lists), entry.is_ready};
        if (out.is_ready) break;
    }
    return out;
}

std::shared_ptr<const PreferenceLists> RingCache::lists(const std::string& name, const Replicator& replicator,
                                                        const std::shared_ptr<const Ring>& ring,
                                                        const Replication& replication) {
    if (Reserved known = find(name, *ring, replication); known.is_ready) return known.lists;
    // Lists from reserve() that are not ready cannot be used, because another thread may be computing them.
    auto lists = std::make_shared<PreferenceLists>(ring, replication);
    lists->compute(replicator);
    lists_.push_back({name, lists, true});
    return lists;
}

RingCache::Reserved RingCache::reserve(const std::string& name, const std::shared_ptr<const Ring>& ring,
                                       const Replication& replication) {
    Reserved out = find(name, *ring, replication);
    if (out.lists != nullptr) return out;
    out.lists = std::make_shared<PreferenceLists>(ring, replication);
    lists_.push_back({name, out.lists, false});
    return out;
}

void RingCache::mark_ready(const PreferenceLists& lists) {
    for (Entry& entry : lists_)
        if (entry.lists.lock().get() == &lists) entry.is_ready = true;
}

}  // namespace ashlar::ring
