#include "even_out.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "quota.h"

namespace ashlar::equal_partitions {

namespace {

constexpr std::uint64_t whole = 1u << 20;
constexpr std::size_t exchange_reach = 8;

/// Returns the load of each partition as one number. Requests and bytes count equally, and each is scaled to a total of
/// at most about a million.
std::vector<std::uint64_t> weights_of(std::span<const ClaimLoad> loads) {
    std::uint64_t requests = 0, bytes = 0;
    for (const ClaimLoad& load : loads) {
        requests += load.requests;
        bytes += load.bytes;
    }
    std::vector<std::uint64_t> out;
    for (const ClaimLoad& load : loads)
        out.push_back(load.requests / (requests / whole + 1) + load.bytes / (bytes / whole + 1));
    return out;
}

class EvenOut {
public:
    EvenOut(Owners& owners, std::span<const ClaimLoad> loads, std::span<const Member> members, std::uint32_t window)
        : owners_(owners),
          near_(members, window, owners.size()),
          weights_(weights_of(loads)),
          held_(members.size()),
          load_(members.size()),
          share_(members.size()),
          quota_(
              quotas(members, static_cast<std::uint32_t>(owners.size()), std::vector<std::uint32_t>(members.size()))) {
        std::uint64_t all = 0, capacity = 0;
        for (const Member& m : members) capacity += m.capacity;
        for (std::size_t p = 0; p < owners.size(); ++p) {
            held_[owners[p]].push_back(p);
            load_[owners[p]] += weights_[p];
            all += weights_[p];
        }
        for (std::size_t m = 0; m < members.size(); ++m) share_[m] = all * members[m].capacity / capacity;
    }

    void run() {
        for (std::size_t moves = 0; moves < 2 * owners_.size(); ++moves)
            if (!pass_one() && std::exchange(may_repeat_, true)) return;
    }

private:
    struct Step {
        std::size_t claim = 0;  ///< The partition that the busiest member gives away.
        std::size_t back = 0;   ///< The partition that it gets in return, or `claim` if there is none.
        std::uint32_t taker = nobody;
        /// The load of the busier of the two members after this step, in thousandths of its fair share.
        std::uint64_t busier = 0;
    };

    std::uint64_t busy(std::uint32_t member, std::uint64_t load) const { return load * 1000 / (share_[member] + 1); }

    bool pass_one() {
        std::uint32_t giver = 0;
        for (std::uint32_t m = 1; m < load_.size(); ++m)
            if (busy(m, load_[m]) > busy(giver, load_[giver])) giver = m;
        Step best;
        best.busier = busy(giver, load_[giver]);
        if (best.busier <= 1050) return false;
        for (const std::size_t claim : held_[giver]) {
            find_exchange(claim, best);
            if (held_[giver].size() * 4 > std::size_t{quota_[giver]} * 3) find_taker(claim, best);
        }
        if (best.taker == nobody) return false;
        hand_over(best.claim, best.taker);
        if (best.back != best.claim) hand_over(best.back, giver);
        return true;
    }

    /// Looks for a nearby partition to swap with `claim`. In a small cluster, simply giving a partition away would
    /// often leave one node with two nearby partitions, which distorts the placement of replicas.
    void find_exchange(std::size_t claim, Step& best) {
        const std::size_t most = std::min<std::size_t>(exchange_reach, (owners_.size() - 1) / 2);
        for (std::size_t d = 1; d <= most; ++d) {
            for (const std::size_t other :
                 {(claim + d) % owners_.size(), (claim + owners_.size() - d) % owners_.size()}) {
                const std::uint32_t taker = owners_[other];
                if (taker == owners_[claim] || share_[taker] == 0 || weights_[other] >= weights_[claim]) continue;
                const std::uint64_t busier = busier_after(claim, taker, weights_[claim] - weights_[other]);
                if (busier >= best.busier || !can_exchange(claim, other)) continue;
                best = {claim, other, taker, busier};
            }
        }
    }
    bool can_exchange(std::size_t a, std::size_t b) {
        const Fit before = fit(a) + fit(b);
        std::swap(owners_[a], owners_[b]);
        const Fit after = fit(a) + fit(b);
        std::swap(owners_[a], owners_[b]);
        return is_good(before, after, weights_[a] - weights_[b]);
    }
    bool can_acquire(std::size_t claim, std::uint32_t taker) {
        const Fit before = fit(claim);
        const std::uint32_t giver = std::exchange(owners_[claim], taker);
        const Fit after = fit(claim);
        owners_[claim] = giver;
        return is_good(before, after, weights_[claim]);
    }

    /// Measures how much a partition's owner has in common with the owners of nearby partitions, which hold its other
    /// replicas. Lower values spread the replicas better.
    struct Fit {
        std::uint64_t misfit = 0;
        std::uint64_t crowded = 0;  ///< The number of neighbours owned by other nodes of the same rack.
        /// If this node also owns a nearby partition, preference lists skip the second one, and its load shifts to
        /// other nodes. This is an upper bound on that load.
        std::uint64_t shared = 0;
        Fit operator+(const Fit& other) const {
            return {misfit + other.misfit, crowded + other.crowded, shared + other.shared};
        }
    };
    bool is_good(const Fit& before, const Fit& after, std::uint64_t weight) const {
        if (after.misfit <= before.misfit && after.shared <= before.shared) return true;
        return may_repeat_ && after.crowded <= before.crowded && after.shared <= before.shared + weight / 16;
    }
    Fit fit(std::size_t claim) const {
        Fit out;
        out.misfit = near_.misfit(owners_, claim, owners_[claim]);
        out.crowded = Neighbours::crowded(out.misfit);
        near_.each(claim, owners_.size(), [&](std::size_t other) {
            if (owners_[other] == owners_[claim]) out.shared += std::min(weights_[other], weights_[claim]);
        });
        return out;
    }

    void find_taker(std::size_t claim, Step& best) {
        for (std::uint32_t taker = 0; taker < load_.size() && tries_ > 0; ++taker, --tries_) {
            if (taker == owners_[claim] || share_[taker] == 0) continue;
            if (held_[taker].size() * 4 >= std::size_t{quota_[taker]} * 5) continue;
            const std::uint64_t busier = busier_after(claim, taker, weights_[claim]);
            if (busier >= best.busier || !can_acquire(claim, taker)) continue;
            best = {claim, claim, taker, busier};
        }
    }

    std::uint64_t busier_after(std::size_t claim, std::uint32_t taker, std::uint64_t weight) const {
        const std::uint32_t giver = owners_[claim];
        return std::max(busy(giver, load_[giver] - weight), busy(taker, load_[taker] + weight));
    }

    void hand_over(std::size_t claim, std::uint32_t taker) {
        const std::uint32_t giver = owners_[claim];
        std::erase(held_[giver], claim);
        held_[taker].push_back(claim);
        load_[giver] -= weights_[claim];
        load_[taker] += weights_[claim];
        owners_[claim] = taker;
    }

    Owners& owners_;
    Neighbours near_;
    bool may_repeat_ = false;  ///< Allows a node to own partitions that are close together, as a last resort.
    std::vector<std::uint64_t> weights_;          ///< The load of each partition.
    std::vector<std::vector<std::size_t>> held_;  ///< The partitions that each member owns.
    std::vector<std::uint64_t> load_;             ///< The load of each member.
    std::vector<std::uint64_t> share_;            ///< The load that each member should carry.
    std::vector<std::uint32_t> quota_;            ///< How many partitions each member's capacity entitles it to.
    std::size_t tries_ = std::size_t{1} << 26;    ///< Bounds the search to about a second in the worst case.
};

}  // namespace

void even_out(Owners& owners, std::span<const ClaimLoad> loads, std::span<const Member> members, std::uint32_t window) {
    EvenOut(owners, loads, members, window).run();
}

}  // namespace ashlar::equal_partitions
