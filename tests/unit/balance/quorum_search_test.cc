// Tries every order of events of one write and one read while the replicas of a key change from A, B, C to A, B, D. A
// read that starts after the write was acknowledged must find it. See docs/internals/protocols.md, "Moving partitions".
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <bit>
#include <deque>
#include <set>
#include <tuple>

namespace ashlar::test {
namespace {

using Nodes = unsigned;  ///< A bit set of the nodes A, B, C and D.
constexpr Nodes former = 0b0111, next = 0b1011, all_nodes = former | next;

/// The stages of a move: the old replicas serve all requests (before), writes need a quorum of both old and new
/// replicas (joint), reads go to the new replicas (switched), and the new replicas serve all requests (after).
enum Stage : int { before = 0, joint, switched, after };

/// The complete protocol, or a variant that omits one of its rules.
enum class Rule { whole, one_quorum_of_all, no_joint_stage, no_round, released_at_once, released_by_a_majority };

struct Numbers {
    int write, read;  ///< The quorums W and R, with N = 3.
};

struct State {
    int agreed = before;
    std::array<int, 4> stages{};  ///< The stage that each node has stored durably.
    Nodes holds = 0;              ///< The nodes that hold the written version.
    Nodes acknowledged = 0;       ///< The nodes that have acknowledged the write.
    Nodes compared = 0;           ///< The nodes that anti-entropy has compared during the handover.
    bool found = false;           ///< One of the compared nodes held the version when it responded.
    bool proven = false;          ///< The comparison has ended, and has copied what it found to all nodes.
    Nodes without = 0;  ///< The nodes that answered the read without the version, after the write was acknowledged.
    auto key() const { return std::tuple(agreed, stages, holds, acknowledged, compared, found, proven, without); }
};

int count(Nodes nodes) {
    return std::popcount(nodes);
}

bool is_acknowledged(const State& at, Stage stage, int needed, Rule rule) {
    const bool by_former = count(at.acknowledged & former) >= needed;
    const bool by_next = count(at.acknowledged & next) >= needed;
    if (rule == Rule::one_quorum_of_all && stage != after) return count(at.acknowledged) >= needed;
    if (stage == before || (stage == joint && rule == Rule::no_joint_stage)) return by_former;
    return stage == after ? by_next : by_former && by_next;
}

class Search {
public:
    Search(Numbers numbers, Rule rule, Stage writes_in, Stage reads_in)
        : numbers_(numbers), rule_(rule), writes_in_(writes_in), reads_in_(reads_in) {}

    /// Whether some order of events makes the read miss the write.
    bool misses() {
        add(State{});
        while (!open_.empty() && !missed_) {
            const State at = open_.front();
            open_.pop_front();
            for (int node = 0; node < 4; ++node) node_acts(at, node);
            cluster_acts(at);
        }
        return missed_;
    }

private:
    void node_acts(const State& at, int node) {
        const auto index = static_cast<std::size_t>(node);
        const Nodes bit = 1u << node;
        if (at.stages[index] < at.agreed) {
            State later = at;
            ++later.stages[index];
            add(later);
        }
        const Nodes asked = writes_in_ == before ? former : writes_in_ == after ? next : all_nodes;
        if (at.stages[index] == writes_in_ && (asked & bit) != 0 && (at.acknowledged & bit) == 0) {
            State later = at;
            later.holds |= bit;
            later.acknowledged |= bit;
            add(later);
        }
        if (at.stages[index] == joint && (at.compared & bit) == 0) {
            State later = at;
            later.compared |= bit;
            later.found = at.found || (at.holds & bit) != 0;
            add(later);
        }
    }

    void cluster_acts(const State& at) {
        State later = at;
        const auto heard = std::ranges::count_if(at.stages.begin(), at.stages.begin() + 3,
                                                 [](int stage) { return stage >= switched; });
        const bool released =
            heard == 3 || rule_ == Rule::released_at_once || (rule_ == Rule::released_by_a_majority && heard >= 2);
        if (at.agreed == joint && at.compared == all_nodes && !at.proven) {
            later.proven = true;
            if (at.found) later.holds = all_nodes;
            add(later);
        }
        const bool steps = at.agreed == before || (at.agreed == joint && (at.proven || rule_ == Rule::no_round)) ||
                           (at.agreed == switched && released);
        if (!steps) return;
        later = at;
        ++later.agreed;
        add(later);
    }

    void add(State at) {
        const Nodes asked = reads_in_ < switched ? former : next;
        if (is_acknowledged(at, writes_in_, numbers_.write, rule_))
            for (int node = 0; node < 4; ++node)
                if (at.stages[static_cast<std::size_t>(node)] == reads_in_ && (asked >> node & 1) != 0 &&
                    (at.holds >> node & 1) == 0)
                    at.without |= 1u << node;
        missed_ = missed_ || count(at.without) >= numbers_.read;
        if (seen_.insert(at.key()).second) open_.push_back(at);
    }

    Numbers numbers_;
    Rule rule_;
    Stage writes_in_, reads_in_;
    std::set<decltype(State{}.key())> seen_;
    std::deque<State> open_;
    bool missed_ = false;
};

bool misses_anywhere(Numbers numbers, Rule rule) {
    for (const Stage write : {before, joint, switched, after})
        for (const Stage read : {before, joint, switched, after})
            if (Search(numbers, rule, write, read).misses()) return true;
    return false;
}

TEST(QuorumSearch, AReadDuringAMoveFindsTheAcknowledgedWriteInEveryOrderOfEvents) {
    for (const Numbers numbers : {Numbers{2, 2}, Numbers{1, 3}, Numbers{3, 1}})
        EXPECT_FALSE(misses_anywhere(numbers, Rule::whole)) << numbers.write << " and " << numbers.read;
}

TEST(QuorumSearch, OmittingAnyRuleOfTheHandoverLetsAReadMissAWrite) {
    EXPECT_TRUE(misses_anywhere({2, 2}, Rule::one_quorum_of_all));
    EXPECT_TRUE(misses_anywhere({2, 2}, Rule::no_joint_stage));
    EXPECT_TRUE(misses_anywhere({2, 2}, Rule::no_round));
    EXPECT_TRUE(misses_anywhere({3, 1}, Rule::released_at_once));
    EXPECT_TRUE(misses_anywhere({3, 1}, Rule::released_by_a_majority));
}

}  // namespace
}  // namespace ashlar::test
