// Tests which members the cluster metadata keeps when a new plan supersedes a rebalancing that has not ended.
#include <gtest/gtest.h>

#include "balance/ring_plan.h"

namespace ashlar::balance {
namespace {

Ring ring_of(std::uint64_t epoch, std::initializer_list<std::uint64_t> nodes) {
    Ring out;
    out.epoch.value = epoch;
    for (const std::uint64_t node : nodes) out.members.push_back(Member{NodeId{node}, "dc", "rack", 1});
    out.claims.push_back(Claim{0, out.members.front().node});
    return out;
}

ledger::Agreed moving_to(const Ring& wanted) {
    ledger::Agreed out;
    out.ring = ring_of(5, {1, 2, 3, 4});
    EXPECT_TRUE(begin_move(out, WantedRing{wanted, {}, {}, 10}));
    return out;
}

/// Advances all partitions to the target ring in a new epoch.
void step(ledger::Agreed& state) {
    state.ring.epoch.value += 1;
    state.move.spans = {port::RingSpan{0, static_cast<std::uint32_t>(state.move.former.size()), port::MoveStage::stable,
                                       state.ring.epoch}};
}

TEST(RingPlan, ALeavingNodeThatAcceptedWritesStaysAMemberWhenANewPlanBegins) {
    ledger::Agreed state = moving_to(ring_of(0, {1, 2, 3}));
    step(state);
    // The rebalancing has not ended, as if node 4 still had hints to deliver.
    ASSERT_TRUE(begin_move(state, WantedRing{ring_of(0, {1, 2, 3, 5}), {}, {}, 11}));
    EXPECT_NE(state.member(NodeId{4}), nullptr);
    EXPECT_EQ(state.members().size(), 5u);
    EXPECT_EQ(ledger::decode_agreed(ledger::encode_agreed(state)).value(), state);
    ASSERT_TRUE(begin_move(state, WantedRing{ring_of(0, {1, 2, 3}), {}, {}, 13}));
    EXPECT_EQ(state.ring.members.size(), 3u) << "it does not come back";
    EXPECT_NE(state.member(NodeId{4}), nullptr);
    EXPECT_EQ(state.member(NodeId{5}), nullptr) << "it has taken no write";
    ASSERT_TRUE(begin_move(state, WantedRing{ring_of(0, {1, 2}), {}, {NodeId{4}}, 12}));
    EXPECT_EQ(state.member(NodeId{4}), nullptr) << "given up";
}

TEST(RingPlan, ALeavingNodeThatIsAddedAgainStopsLeaving) {
    ledger::Agreed state = moving_to(ring_of(0, {1, 2, 3}));
    step(state);
    ASSERT_TRUE(begin_move(state, WantedRing{ring_of(0, {1, 2}), {}, {}, 11}));
    EXPECT_EQ(state.move.leaving.size(), 1u);
    ASSERT_TRUE(begin_move(state, WantedRing{ring_of(0, {1, 2, 4}), {}, {}, 12}));
    EXPECT_TRUE(state.move.leaving.empty());
}

TEST(RingPlan, ADeadNodeCanBeRemovedWhenNoOtherPlanFits) {
    ledger::Agreed state = moving_to(ring_of(0, {1, 2, 3, 4, 5}));
    for (std::uint64_t plan = 11;; ++plan) {
        ASSERT_LT(plan, 30u) << "the number of earlier rings must be limited";
        // One more range reaches the target ring, so the next plan has to keep that ring.
        const auto target = static_cast<std::uint32_t>(state.move.former.size());
        state.move.spans.push_back(port::RingSpan{plan, target, port::MoveStage::stable, state.ring.epoch});
        ledger::Agreed next = state;
        if (!begin_move(next, WantedRing{ring_of(0, {1, 2, 3, 4, plan}), {}, {}, plan})) break;
        state = next;
    }
    ASSERT_TRUE(begin_move(state, WantedRing{ring_of(0, {1, 2, 3}), {}, {NodeId{4}}, 31}));
    EXPECT_EQ(state.move.former.size(), port::RingMove::former_max);
    EXPECT_EQ(state.move.dead, std::vector{NodeId{4}});
}

}  // namespace
}  // namespace ashlar::balance
