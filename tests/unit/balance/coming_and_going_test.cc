// One machine is replaced every day for a year, while one key is written constantly. The key's causal context must stay
// short, and no value may be lost or reappear.
#include <gtest/gtest.h>

#include <cstdlib>

#include "kit/entry.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

using Action = server::RingRequest::Action;

constexpr int year = 365, month = 30;  // In days. One node is replaced each day.
constexpr std::size_t context_most = 1024;
/// A CRDT operation that adds 1 to the counter at the root (docs/crdt.md).
constexpr View increment(
    "\xcd"
    "crdt\x01\x01\x00\x01\x02",
    10);

class DailyNodeReplacement : public testing::TestWithParam<const char*> {
protected:
    static ClusterOptions options() {
        ClusterOptions out;
        out.nodes = 4;
        out.by_claims = true;
        out.resolver = GetParam();
        out.limits.convergence_target = seconds(3);
        out.limits.tombstone_grace = milliseconds(500);
        return out;
    }
    bool counts() const { return View(GetParam()) == "crdt"; }

    server::RingReport change(server::RingRequest request) {
        port::AdminRequest order{server::ChangeRing{std::move(request)}};
        order.deadline = cluster_.at(1).now.steady + seconds(10);
        const port::Ticket ticket = cluster_.at(1).ask(order);
        for (int i = 0; i < 500; ++i) {
            if (auto answer = cluster_.at(1).take(ticket)) {
                EXPECT_TRUE(answer->ring) << answer->value();
                return answer->ring.value_or(server::RingReport{});
            }
            cluster_.run(milliseconds(20));
        }
        ADD_FAILURE() << "no answer";
        return {};
    }
    /// Adds one node and permanently removes another.
    void swap(std::uint32_t leaver) {
        const std::uint32_t newcomer = cluster_.add(wire::JoinMode::manual);
        for (int i = 0; i < 50 && change({}).waiting.empty(); ++i) write();
        server::RingRequest plan;
        plan.action = Action::plan;
        plan.join = {"node " + std::to_string(newcomer)};
        plan.leave = {"node " + std::to_string(leaver)};
        server::RingRequest commit;
        commit.action = Action::commit;
        commit.plan = change(plan).plan;
        change(commit);
        for (int i = 0; i < 2000 && !cluster_.is_settled(1); ++i) write();
        ASSERT_TRUE(cluster_.is_settled(1)) << change({}).waits_for;
        newest_ = newcomer;
        cluster_.scrap(leaver);
        for (int i = 0; i < 30; ++i) write();
    }
    /// Writes the key, alternately through node 1 and through the newest node.
    void write() {
        const std::uint32_t node = ++writes_ % 2 == 0 ? 1 : newest_;
        if (counts()) {
            const Answer counted = cluster_.put(node, "busy", increment);
            EXPECT_TRUE(counted.ok()) << counted.value();
        } else {
            const std::string value = std::to_string(writes_);
            port::Request put = TestNode::put_request("busy", value);
            put.item.overwrite = true;
            EXPECT_TRUE(cluster_.call(node, put).ok());
        }
        cluster_.run(milliseconds(100));
    }
    std::size_t context_bytes() {
        std::size_t most = 0;
        for (const std::uint32_t node : {1u, newest_}) {
            const EntryKey key{cluster_.at(node).partitioner.token("busy"), TableId{1}, "busy"};
            auto found = cluster_.at(node).engine->get(key);
            if (found->state == Found::State::present)
                most = std::max(most, kit::EntryWalk(found->entry()).context().size());
        }
        return std::max(most, cluster_.get(1, "busy").item.context.size());
    }

    TestCluster cluster_{options()};
    std::uint32_t newest_ = 4;
    int writes_ = 0;
};

TEST_P(DailyNodeReplacement, TheCausalContextStaysShortAfterAYearOfDailyNodeReplacements) {
    for (int i = 0; i < 40; ++i) ASSERT_TRUE(cluster_.put(1, "kept " + std::to_string(i), "value").ok());
    for (int i = 0; i < 40; ++i) {
        const std::string key = "gone " + std::to_string(i);
        ASSERT_TRUE(cluster_.put(1, key, "value").ok());
        const Answer read = cluster_.get(1, key);
        ASSERT_TRUE(cluster_.call(1, TestNode::order_of(port::Call::remove, key, {}, read.item.context)).ok());
    }
    std::size_t largest = 0;
    // Sanitizer builds are several times slower, so they simulate only a month.
    const int days = std::getenv("ASHLAR_BRIEF") == nullptr ? year : month;
    for (int day = 0; day < days; ++day) {
        // Node 1 stays and receives the requests. The node that leaves has been a member for three days.
        swap(static_cast<std::uint32_t>(day + 2));
        ASSERT_FALSE(HasFatalFailure()) << "day " << day;
        largest = std::max(largest, context_bytes());
    }
    EXPECT_LT(largest, context_most);
    EXPECT_EQ(cluster_.get(1, "busy", all).value(), std::to_string(writes_));
    for (int i = 0; i < 40; ++i) {
        EXPECT_EQ(cluster_.get(1, "kept " + std::to_string(i), all).value(), "value");
        EXPECT_EQ(cluster_.get(1, "gone " + std::to_string(i), all).value(), "(none)");
    }
}

INSTANTIATE_TEST_SUITE_P(All, DailyNodeReplacement, testing::Values("dotted_version_vector", "last_write_wins", "crdt"),
                         [](const auto& made) { return std::string(made.param); });

}  // namespace
}  // namespace ashlar::test
