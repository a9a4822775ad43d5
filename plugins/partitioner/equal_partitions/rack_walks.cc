#include "rack_walks.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

namespace ashlar::equal_partitions {

namespace {

class RackWalks {
public:
    RackWalks(Owners& owners, const Owners& before, std::span<const Member> members, std::uint32_t replicas)
        : owners_(owners), before_(before), replicas_(replicas), rack_(racks_of(members)) {
        std::set<std::uint32_t> able;
        for (std::size_t m = 0; m < members.size(); ++m)
            if (members[m].capacity > 0) able.insert(rack_[m]);
        racks_ = able.size();
    }

    void run() {
        const std::size_t best = std::min<std::size_t>(racks_, replicas_);
        if (best < 2) return;
        std::vector<std::size_t> poor;
        for (std::size_t p = 0; p < owners_.size(); ++p)
            if (racks_from(p) < best) poor.push_back(p);
        // Give up if many partitions are poorly spread. The cause is then not the wrap-around at the end of the ring,
        // but racks of unequal size, which no exchange can fix.
        if (poor.size() > 4 * replicas_) return;
        for (const std::size_t p : poor)
            if (racks_from(p) < best) improve(p);
    }

private:
    /// Walks clockwise from a partition, and returns the position at which each of its replicas is first met.
    std::vector<std::size_t> walk(std::size_t partition) const {
        std::vector<std::size_t> out;
        for (std::size_t d = 0; d < owners_.size() && out.size() < replicas_; ++d) {
            const std::size_t at = (partition + d) % owners_.size();
            const auto is_owner = [&](std::size_t met) { return owners_[met] == owners_[at]; };
            if (std::none_of(out.begin(), out.end(), is_owner)) out.push_back(at);
        }
        return out;
    }
    std::size_t racks_from(std::size_t partition) const {
        std::set<std::uint32_t> met;
        for (const std::size_t at : walk(partition)) met.insert(rack_[owners_[at]]);
        return met.size();
    }
    /// Sums the number of distinct racks over all replica sets that a change to this partition may affect.
    std::size_t racks_around(std::size_t partition) const {
        const std::size_t reach = std::min<std::size_t>(std::size_t{3} * replicas_, owners_.size());
        std::size_t out = 0;
        for (std::size_t d = 0; d < reach; ++d) out += racks_from((partition + owners_.size() - d) % owners_.size());
        return out;
    }

    void improve(std::size_t partition) {
        const std::vector<std::size_t> met = walk(partition);
        for (const bool may_move_more : {false, true})
            for (const std::size_t first : met)
                for (const std::size_t second : met)
                    if (first != second && rack_[owners_[first]] == rack_[owners_[second]] &&
                        exchange(second, owners_[first], may_move_more))
                        return;
    }

    /// Gives the partition to another node of the same rack, in exchange for one of that node's partitions.
    bool exchange(std::size_t partition, std::uint32_t taker, bool may_move_more) {
        for (std::size_t i = 1; i < owners_.size() && tries_ > 0; ++i) {
            const std::size_t other = (partition + i) % owners_.size();
            if (owners_[other] != taker) continue;
            --tries_;
            const std::size_t racks = racks_around(partition) + racks_around(other);
            const std::size_t moves = moved(partition) + moved(other);
            std::swap(owners_[partition], owners_[other]);
            if (racks_around(partition) + racks_around(other) > racks &&
                (may_move_more || moved(partition) + moved(other) <= moves))
                return true;
            std::swap(owners_[partition], owners_[other]);
        }
        return false;
    }
    std::size_t moved(std::size_t partition) const {
        return !before_.empty() && before_[partition] != owners_[partition] ? 1 : 0;
    }

    Owners& owners_;
    const Owners& before_;
    std::size_t replicas_;
    std::vector<std::uint32_t> rack_;  ///< The rack of each member.
    std::size_t racks_ = 0;            ///< The number of racks that can hold data.
    /// Bounds the search if nothing helps, as with one rack that is much larger than the others.
    std::size_t tries_ = std::size_t{1} << 16;
};

}  // namespace

void spread_walks(Owners& owners, const Owners& before, std::span<const Member> members, std::uint32_t replicas) {
    RackWalks(owners, before, members, replicas).run();
}

}  // namespace ashlar::equal_partitions
