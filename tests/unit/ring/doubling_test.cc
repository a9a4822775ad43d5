// Doubling the number of partitions moves no key, and later ring changes move little more data than necessary.
#include "server/planning/doubling.h"

#include <gtest/gtest.h>

#include "datacentre_aware.h"
#include "equal_partitions.h"
#include "hash_ring.h"
#include "kit/hash.h"
#include "kit/text.h"
#include "ring/rack_plan.h"
#include "server/planning/plan_figures.h"
#include "simple.h"

namespace ashlar::balance {
namespace {

struct Shape {
    std::uint32_t nodes, partitions, doubled;
    std::uint32_t datacentres = 1, racks = 1, nodes_per_machine = 1;
};

class Doubled {
public:
    explicit Doubled(Shape shape)
        : shape_(shape),
          partitioner_(shape.partitions),
          replicator_(shape.datacentres > 1 ? static_cast<const Replicator&>(by_datacentres_) : next_nodes_) {
        std::vector<Member> members;
        for (std::uint32_t number = 0; number < shape.nodes; ++number) members.push_back(member(number));
        std::ranges::sort(members, {}, &Member::node);
        state.ring = ring::plan_over_racks(partitioner_, replicator_, {}, {members, nullptr, {}, 3}).value();
        state.tables.emplace_back().id = TableId{1};
    }

    Member member(std::uint32_t number) const {
        const std::uint32_t machine = number / shape_.nodes_per_machine;
        return {NodeId{kit::hash64(kit::text(number))}, kit::text(machine % shape_.datacentres),
                kit::text(machine / shape_.datacentres % shape_.racks), 1,
                shape_.nodes_per_machine == 1 ? 0 : machine + 1};
    }
    Result<WantedRing> doubling(std::uint32_t partitions) const {
        return server::plan_doubling(state, partitions, partitioner_, replicator_);
    }
    server::RingReport apply(const WantedRing& wanted) {
        server::RingReport out =
            server::figures({state.ring, state.tables, replicator_}, {wanted.ring, state.tables, replicator_}, "0", {});
        state.ring = wanted.ring;
        return out;
    }
    server::RingReport apply(const RingEdit& edit) {
        return apply(plan_ring(state, edit, partitioner_, replicator_).value());
    }
    server::RingReport join(std::uint32_t count) {
        RingEdit edit;
        for (; count > 0; --count) edit.join.push_back(member(shape_.nodes++));
        return apply(edit);
    }
    std::optional<std::string> warning() const { return server::few_partitions_warning(state.ring, partitioner_); }

    ledger::Agreed state;

private:
    Shape shape_;
    equal_partitions::EqualPartitions partitioner_;
    simple::Simple next_nodes_;
    datacentre_aware::DatacentreAware by_datacentres_;
    const Replicator& replicator_;
};

/// Returns the data that all nodes receive, in millionths of one copy.
std::uint64_t received(const server::RingReport& report) {
    std::uint64_t sum = 0;
    for (const server::PlannedNode& node : report.nodes) sum += node.receives;
    return sum;
}

TEST(PartitionDoubling, MovesNoDataAndALaterJoinMovesLittleMoreThanNecessary) {
    for (const Shape shape :
         {Shape{3, 16, 32}, Shape{4, 64, 512}, Shape{6, 256, 512}, Shape{30, 256, 1024}, Shape{12, 128, 256, 1, 3},
          Shape{16, 128, 512, 1, 8}, Shape{12, 256, 512, 2, 3}, Shape{20, 256, 512, 1, 1, 4}}) {
        SCOPED_TRACE(kit::text(shape.nodes, " nodes, ", shape.partitions, " partitions"));
        Doubled cluster(shape);
        EXPECT_EQ(received(cluster.apply(cluster.doubling(shape.doubled).value())), 0u);
        const server::RingReport joined = cluster.join(shape.nodes_per_machine);
        EXPECT_EQ(cluster.state.ring.claims.size(), shape.doubled);
        EXPECT_LE(joined.moved_milli, 1200u);
        const std::uint64_t fair =
            3'000'000u * shape.nodes_per_machine / (shape.nodes / shape.datacentres + shape.nodes_per_machine);
        EXPECT_LE(received(joined) * 10, fair * 12);
        // With as many racks as replicas, each rack holds one copy of the data, so the new node takes data only from
        // its own rack.
        const std::uint64_t due = shape.racks == 3 ? 1'000'000u / (shape.nodes / shape.datacentres / 3 + 1) : fair;
        EXPECT_GE(received(joined) * 10, due * 7);
    }
}

TEST(PartitionDoubling, SpreadsDataMoreEvenlyWhenTheClusterGrows) {
    Doubled coarse({16, 128, 128}), fine({16, 128, 1024});
    fine.apply(fine.doubling(1024).value());
    EXPECT_GE(coarse.join(24).busiest_then, 1240u);
    EXPECT_LE(fine.join(24).busiest_then, 1150u);
}

TEST(PartitionDoubling, LaterRemovalsAndCapacityChangesMoveLittleDataAndStayBalanced) {
    Doubled cluster({10, 256, 1024});
    cluster.apply(cluster.doubling(1024).value());
    EXPECT_EQ(received(cluster.apply(RingEdit{})), 0u);
    RingEdit leave;
    leave.leave = {cluster.member(0).node};
    const server::RingReport left = cluster.apply(leave);
    EXPECT_LE(left.moved_milli, 1200u);
    EXPECT_LE(left.busiest_then, 1100u);
    for (const std::uint32_t capacity : {2u, 1u}) {
        RingEdit edit;
        edit.change = {cluster.member(1)};
        edit.change[0].capacity = capacity;
        const server::RingReport changed = cluster.apply(edit);
        EXPECT_LE(changed.moved_milli, 1200u) << capacity;
        EXPECT_LE(changed.busiest_then, 1150u) << capacity;
    }
}

TEST(PartitionDoubling, RejectsAnInvalidPartitionCountAndASecondDoublingInProgress) {
    Doubled cluster({3, 16, 32});
    for (const std::uint32_t partitions : {1u, 8u, 16u, 48u, 131'072u, ~0u})
        EXPECT_EQ(cluster.doubling(partitions).error().code, Code::invalid_request) << partitions;
    ASSERT_TRUE(begin_move(cluster.state, cluster.doubling(32).value()));
    EXPECT_EQ(cluster.doubling(64).error().code, Code::conflict);
}

TEST(PartitionDoubling, IsUnsupportedWithTheHashRingPartitioner) {
    const Doubled cluster({3, 16, 32});
    EXPECT_EQ(server::plan_doubling(cluster.state, 32, hash_ring::HashRing(8), simple::Simple()).error().code,
              Code::unsupported);
}

TEST(PartitionDoubling, IsRecommendedBelowEightPartitionsPerNode) {
    Doubled cluster({4, 32, 256});
    EXPECT_FALSE(cluster.warning());
    cluster.join(1);
    EXPECT_NE(cluster.warning().value_or("").find("--partitions 256"), std::string::npos);
}

}  // namespace
}  // namespace ashlar::balance
