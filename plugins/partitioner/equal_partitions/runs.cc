#include "runs.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <vector>

#include "holdings.h"
#include "kit/clockwise.h"
#include "kit/hash.h"

namespace ashlar::equal_partitions {
namespace {

/// Fair shares are counted in sixteenths of a replica.
constexpr std::int64_t fraction = 16;
/// For a node that needs more data, 256 partitions are sampled. The node tries to take the runs (neighbouring
/// partitions with one owner) around the 32 samples whose owners are most overloaded.
constexpr std::size_t partitions_drawn = 256, runs_considered = 32;
/// Neighbouring partitions that must leave their owner are offered to the 8 least loaded nodes overall, and to the 8
/// least loaded in the owner's rack.
constexpr std::size_t takers_considered = 8;

/// Returns the members of the next ring, followed by the departing members with a capacity of 0.
std::vector<Member> with_departed(const PlanRequest& request) {
    std::vector<Member> out(request.members.begin(), request.members.end());
    for (const Member& member : request.current->members) {
        if (std::ranges::binary_search(request.members, member.node, {}, &Member::node)) continue;
        out.push_back(member);
        out.back().capacity = 0;
    }
    // The last element is a placeholder for nodes that own partitions but are not members.
    out.push_back(Member{NodeId{}, out.front().datacentre, out.front().rack, 0});
    return out;
}

Owners owners_among(const std::vector<Member>& members, const Ring& ring) {
    const kit::MemberIndex index(members);
    Owners out;
    for (const Claim& claim : ring.claims)
        out.push_back(static_cast<std::uint32_t>(std::min(index.of(claim.owner), members.size() - 1)));
    return out;
}

class RunDealer {
public:
    RunDealer(const PlanRequest& request, std::uint32_t window)
        : current_(*request.current),
          members_(with_departed(request)),
          holdings_(owners_among(members_, current_), members_, window) {
        std::uint64_t capacity = 0;
        for (const Member& member : members_) capacity += member.capacity;
        const std::uint64_t everything = current_.claims.size() * fraction;
        for (std::uint32_t i = 0; i < members_.size(); ++i) {
            const std::uint64_t share = std::min(everything * members_[i].capacity / capacity * window, everything);
            fair_.push_back(std::max<std::int64_t>(static_cast<std::int64_t>(share), 1));
            if (members_[i].capacity != 0) able_.push_back(i);
            if (holdings_.held(i) != 0) old_racks_[holdings_.rack(i)] = true;
        }
    }

    Owners run() {
        const std::vector<int> trend = trends();
        std::vector<std::uint32_t> growing;
        for (const std::uint32_t member : able_)
            if (trend[member] > 0) growing.push_back(member);
        for (std::size_t partition = 0; partition < owners().size();) {
            const Handover run = run_at(partition);
            const std::uint32_t owner = owners()[partition];
            if (members_[owner].capacity == 0 || (trend[owner] < 0 && growing.empty())) give_away(run);
            partition = run.end;
        }
        while (!growing.empty()) {
            const auto emptiest = std::ranges::min_element(growing, {}, [this](auto one) { return fullness(one); });
            if (!acquire_best_run(*emptiest)) growing.erase(emptiest);
        }
        return owners();
    }

private:
    const Owners& owners() const { return holdings_.owners(); }
    /// Returns the replicas that a member holds, plus `gain`, in thousandths of its fair share.
    std::int64_t fullness(std::uint32_t member, std::int64_t gain = 0) const {
        return (holdings_.held(member) + gain) * fraction * 1000 / fair_[member];
    }
    /// Returns the change in imbalance, which is the weighted sum of squared deviations from the fair shares.
    std::int64_t imbalance(const Effect& effect) const {
        std::int64_t sum = 0;
        for (const auto& [member, gain] : effect.changes)
            if (members_[member].capacity != 0) sum += gain * (fullness(member) + fullness(member, gain) - 2000);
        return sum;
    }

    /// Returns 1 for each member that is new or whose capacity has grown relative to the others, -1 if its capacity has
    /// shrunk, and otherwise 0. Only members with 1 or -1 trade partitions voluntarily, so that this plan does not undo
    /// an earlier one that balanced the load.
    std::vector<int> trends() const {
        std::vector<std::uint64_t> ratio(members_.size()), known;
        for (const std::uint32_t i : able_) {
            const Member* before = current_.member(members_[i].node);
            if (before == nullptr || before->capacity == 0 || holdings_.held(i) == 0) continue;
            known.push_back(ratio[i] = (std::uint64_t{members_[i].capacity} << 24) / before->capacity + 1);
        }
        std::ranges::sort(known);
        const std::uint64_t usual = known.empty() ? 0 : known[known.size() / 2];
        std::vector<int> out(members_.size());
        for (const std::uint32_t i : able_) out[i] = ratio[i] == 0 || ratio[i] > usual ? 1 : ratio[i] < usual ? -1 : 0;
        return out;
    }

    Handover run_at(std::size_t partition) const {
        Handover out{partition, partition + 1};
        while (out.first > 0 && owners()[out.first - 1] == owners()[partition]) --out.first;
        while (out.end < owners().size() && owners()[out.end] == owners()[partition]) ++out.end;
        return out;
    }

    /// Gives a run of neighbouring partitions to the most suitable node. Unless their owner is leaving the ring, this
    /// happens only if it improves the balance.
    void give_away(Handover run) {
        const std::uint32_t giver = owners()[run.first];
        const bool must_go = members_[giver].capacity == 0;
        if (!must_go && fullness(giver) <= 1000) return;
        std::ranges::sort(able_, {}, [this](std::uint32_t one) { return std::pair(fullness(one), one); });
        std::optional<std::tuple<std::int64_t, std::int64_t, std::int64_t, std::int64_t, std::uint32_t>> best;
        std::size_t anywhere = 0, nearby = 0;
        for (const std::uint32_t taker : able_) {
            const bool is_near = holdings_.rack(taker) == holdings_.rack(giver) && nearby++ < takers_considered;
            if ((anywhere++ >= takers_considered && !is_near) || taker == giver) continue;
            run.taker = taker;
            const Effect effect = holdings_.effect_of(run);
            std::int64_t displaced = 0;
            for (const auto& [member, gain] : effect.changes)
                if (member != giver && gain < 0) displaced -= gain;
            const std::tuple score{std::max<std::int64_t>(effect.same_rack, 0),
                                   std::max<std::int64_t>(effect.same_datacentre, 0), displaced, imbalance(effect),
                                   taker};
            const bool helps = effect.same_rack <= 0 && displaced == 0 && imbalance(effect) < 0;
            if ((must_go || helps) && (!best || score < *best)) best = score;
        }
        if (!best) return;
        run.taker = std::get<4>(*best);
        holdings_.apply(run);
    }

    /// Returns partitions that the member `taker` might take over. Most are random partitions of overloaded owners.
    /// Others directly follow a range that `taker` has just taken, which lets it grow by as little as one replica.
    std::vector<std::size_t> draw_partitions(std::uint32_t taker) {
        std::vector<std::pair<std::int64_t, std::size_t>> drawn;
        for (std::size_t i = 0; i < partitions_drawn; ++i) {
            const std::size_t partition = draw() % owners().size();
            if (owners()[partition] != taker) drawn.emplace_back(-fullness(owners()[partition]), i << 32 | partition);
        }
        std::ranges::sort(drawn);
        std::vector<std::size_t> out;
        // Also keep every eighth remaining sample, because the most overloaded owners may all be in the wrong rack.
        for (std::size_t i = 0; i < drawn.size(); ++i)
            if (i < runs_considered || i % 8 == 0) out.push_back(drawn[i].second & 0xffff'ffff);
        const std::vector<std::size_t>& ends = ends_[taker];
        for (std::size_t i = 0; i < std::min(ends.size(), takers_considered); ++i)
            if (const std::size_t next = ends[draw() % ends.size()] % owners().size(); owners()[next] != taker)
                out.push_back(next);
        return out;
    }
    std::uint64_t draw() { return kit::hash64({}, ++draws_); }

    /// Lets a node take the run, or the part of one, that improves the balance most. Returns false if there is none.
    bool acquire_best_run(std::uint32_t taker) {
        // Stop at 99.5% of the fair share. Also cap the moves, since two nodes could trade partitions for ever.
        if (fullness(taker) >= 995 || ends_[taker].size() >= owners().size()) return false;
        const auto lacking = static_cast<std::size_t>(fair_[taker] / fraction - holdings_.held(taker));
        std::optional<std::pair<bool, std::int64_t>> best;
        Handover chosen;
        for (const std::size_t partition : draw_partitions(taker)) {
            const Handover run = run_at(partition);
            const std::size_t size = run.end - run.first, half = (size + 1) / 2;
            const std::size_t fitting = std::clamp<std::size_t>(lacking, 1, size);
            const std::pair<std::size_t, std::size_t> parts[] = {{0, size},    {0, half}, {size - half, size},
                                                                 {0, fitting}, {0, 1},    {size - 1, size}};
            for (auto part = std::begin(parts); part != std::end(parts); ++part) {
                if (std::find(std::begin(parts), part, *part) != part) continue;
                const Handover handover{run.first + part->first, run.first + part->second, taker};
                const auto score = judge(handover, part != std::begin(parts));
                if (!score || (best && *best <= *score)) continue;
                best = score;
                chosen = handover;
            }
        }
        if (!best) return false;
        holdings_.apply(chosen);
        ends_[taker].push_back(chosen.end);
        return true;
    }

    /// Scores a handover, where lower is better. Returns nothing for a handover that must not be made.
    std::optional<std::pair<bool, std::int64_t>> judge(const Handover& handover, bool splits) const {
        const Effect effect = holdings_.effect_of(handover);
        const std::uint32_t taker = handover.taker;
        const std::int64_t gain = effect.gain_of(taker), now = fullness(taker), then = fullness(taker, gain);
        const auto burdens_another = [taker](const auto& change) { return change.first != taker && change.second > 0; };
        if (gain <= 0 || std::ranges::any_of(effect.changes, burdens_another)) return std::nullopt;
        if (now != 0 && (then - 1000 >= 1000 - now || then > 1150 || imbalance(effect) >= 0)) return std::nullopt;
        // With several data centres, the predicted effect is reliable only if the handover takes a whole run of one
        // owner's partitions and keeps it in the same rack.
        const std::uint32_t rack = holdings_.rack(taker);
        const bool is_uncertain = holdings_.has_several_datacentres() &&
                                  (splits || (old_racks_[rack] && rack != holdings_.rack(owners()[handover.first])));
        const bool is_harmful = effect.same_rack > 0 || effect.same_datacentre > 0 || is_uncertain;
        if (is_harmful && now >= 650) return std::nullopt;
        return std::pair(is_harmful || then > 1150, imbalance(effect));
    }

    const Ring& current_;
    const std::vector<Member> members_;
    Holdings holdings_;
    std::vector<std::int64_t> fair_;  ///< The fair share of each member.
    std::vector<std::uint32_t> able_;
    /// Whether a rack held data before this plan.
    std::vector<bool> old_racks_ = std::vector<bool>(members_.size());
    /// For each member, the end of every range of partitions that this plan has handed to it.
    std::vector<std::vector<std::size_t>> ends_ = std::vector<std::vector<std::size_t>>(members_.size());
    std::uint64_t draws_ = 0;
};

}  // namespace

bool has_runs(const Ring& ring, std::uint32_t window) {
    const kit::MemberIndex index(ring.members);
    std::vector<std::size_t> claims(ring.members.size() + 1);
    std::size_t repeats = 0;
    for (std::size_t i = 0; i < ring.claims.size(); ++i) {
        ++claims[index.of(ring.claims[i].owner)];
        if (i > 0 && ring.claims[i].owner == ring.claims[i - 1].owner) ++repeats;
    }
    const auto owners = claims.size() - static_cast<std::size_t>(std::ranges::count(claims, 0u));
    // A node that owns more than half of the partitions cannot avoid runs, and holds almost all data anyway.
    const bool is_dominated = std::ranges::max(claims) * 2 > ring.claims.size();
    return window > 1 && owners >= window && !is_dominated && repeats > window &&
           repeats * 4 * owners >= ring.claims.size();
}

Owners deal_runs(const PlanRequest& request, std::uint32_t window) {
    return RunDealer(request, window).run();
}

}  // namespace ashlar::equal_partitions
