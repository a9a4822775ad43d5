// Tests that a node never drops data that it replicates or still has to deliver, and purges only tombstones that
// anti-entropy has found on all replicas.
#include <gtest/gtest.h>

#include "repair/foreign_ranges.h"
#include "repair/tombstones/purge_proofs.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

class FixedHints final : public tables::MissedWrites {
public:
    explicit FixedHints(bool are_delivered) : are_delivered_(are_delivered) {}
    bool all_delivered() const override { return are_delivered_; }
    bool readable_are_delivered() const override { return are_delivered_; }
    void lost(const std::vector<std::pair<TableId, Token>>&) override {}
    std::vector<std::pair<TableId, Token>> missed() const override { return {}; }
    void forget_missed(TableId, const TokenRange&, Instant) override {}

private:
    bool are_delivered_;
};

TEST(DropRangeDeathTest, AbortsIfTheNodeIsAReplicaOfTheRangeOrHasUndeliveredHints) {
    TestNode node;
    node.settle();
    tables::Catalogue catalogue(*node.replicator, {}, ring::Seat{NodeId{1}, "dc1"});
    const std::vector<Member> members{{NodeId{1}, "dc1", "rack1", 1}};
    PlanRequest request;
    request.members = members;
    port::Table owned;
    owned.id = TableId{1};
    catalogue.replace({owned}, std::make_shared<const Ring>(*EightClaims().plan(request)));
    repair::HashTrees forest;
    const auto drop = [&](TableId id, bool are_hints_delivered) {
        const FixedHints hints(are_hints_delivered);
        return repair::drop_range(*node.engine, forest, catalogue, hints, {id, TokenRange{}}).has_value();
    };
    const TableId unknown{77};
    EXPECT_TRUE(drop(unknown, true));
    EXPECT_DEATH(drop(unknown, false), "drops no range while it has hints");
    EXPECT_DEATH(drop(owned.id, true), "drops no partition that it owns");
}

/// One of the four nodes is not a replica of the first partition, but is a replica of other partitions in the range.
TEST(DropRange, AHashRequestThatAlsoCoversOtherNodesPartitionsDoesNotMakeANodeDropItsOwnData) {
    ClusterOptions options;
    options.nodes = 4;
    options.by_claims = true;
    TestCluster cluster(options);
    for (int i = 0; i < 40; ++i) ASSERT_TRUE(cluster.put(1, "key " + std::to_string(i), "value", all).ok());
    cluster.run(seconds(1));
    for (std::uint32_t number = 1; number <= 4; ++number) {
        TestNode& node = cluster.at(number);
        const std::uint32_t asker = number % 4 + 1;
        wire::HashRequest request;
        request.epoch = node.node->ring().epoch;
        request.table = TableId{1};
        request.as_of = node.now.wall;
        request.proof = true;
        request.pieces = {TokenRange{}};
        const wire::Message message = request;
        node.step(port::Heard{wire::Sender{NodeId{asker}, cluster.at(asker).ledger->state().life()},
                              port::Channel::background, &message});
        node.settle();
        for (const Retirement& retirement : node.engine->retirements)
            EXPECT_FALSE(retirement.whole && retirement.table == request.table && retirement.tokens == TokenRange{})
                << "node " << number;
    }
}

TEST(PurgeCutoff, RisesOnlyOneGracePeriodAfterARangeWasVerifiedInSync) {
    repair::PurgeProofs proofs(seconds(8));
    const auto at = [](std::int64_t second) { return Instant{0} + seconds(second); };
    for (std::int64_t second = 1; second <= 40; ++second) {
        proofs.prove(TokenRange{}, WallTime{second}, at(second));
        const std::int64_t limit = proofs.permit_limit(at(second)).us;
        EXPECT_LE(proofs.permit(TokenRange{}, at(second)).us, limit) << second;
        // The grace period of 8 s is tracked in steps of 2 s, so the limit may rise up to 2 s early.
        EXPECT_LE(limit, second <= 8 ? 0 : second - 8 + 2) << second;
    }
}

}  // namespace
}  // namespace ashlar::test
