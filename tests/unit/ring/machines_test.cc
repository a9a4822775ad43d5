// With every replicator and any racks, replicas are on different machines and the nodes hold equal amounts of data.
#include "ring/machines.h"

#include <gtest/gtest.h>

#include <set>

#include "datacentre_aware.h"
#include "equal_partitions.h"
#include "ledger/agreed_machines.h"
#include "partitioner/rings.h"
#include "place_replicas.h"
#include "port/machine.h"
#include "ring/rack_plan.h"
#include "server/planning/machine_risk.h"
#include "simple.h"

namespace ashlar::ring {
namespace {

const simple::Simple next_nodes;
const datacentre_aware::DatacentreAware by_racks;

/// Returns the members of a cluster in which machine i has nodes[i] nodes and is in rack i % racks.
std::vector<Member> on_machines(const std::vector<std::uint32_t>& nodes, std::uint32_t racks = 1) {
    std::vector<Member> out;
    for (std::uint32_t machine = 0; machine < nodes.size(); ++machine) {
        for (std::uint32_t node = 0; node < nodes[machine]; ++node) {
            out.push_back(contract::member(machine * 100 + node, 1, "dc1", "r" + std::to_string(machine % racks)));
            out.back().machine = port::machine_number("m" + std::to_string(machine));
        }
    }
    return contract::sorted(out);
}

Ring planned(const std::vector<Member>& members, const Replicator& replicator, const Ring* current = nullptr) {
    PlanRequest request;
    request.members = members;
    request.current = current;
    return plan_over_racks(equal_partitions::EqualPartitions(1024), replicator, Replication{}, request).value();
}

struct Placed {
    Ring ring;
    std::vector<port::Table> tables = {port::Table{}};
    balance::PlacedTables with(const Replicator& replicator) const { return {ring, tables, replicator}; }
};

/// Returns the fewest distinct values of `field` among the first `count` nodes of any preference list.
template <class Field>
std::size_t fewest(const Ring& ring, const Replicator& replicator, Field field, std::size_t count = 3) {
    std::size_t out = count;
    Walk walk;
    for (const Claim& claim : ring.claims) {
        place_replicas(replicator, ring, claim.first, Replication{}, walk);
        std::set<std::decay_t<decltype(Member{}.*field)>> used;
        for (std::size_t i = 0; i < count; ++i) used.insert(ring.member(walk.nodes[i])->*field);
        out = std::min(out, used.size());
    }
    return out;
}

std::uint32_t busiest_milli(const Ring& ring, const Replicator& replicator) {
    return server::busiest(ring, server::held_shares(Placed{ring}.with(replicator), {}));
}

TEST(MachinePlacement, ReplicasAndTheFirstFallbackNodeAreOnDifferentMachinesWithAnyRacks) {
    for (const Replicator* replicator : std::vector<const Replicator*>{&next_nodes, &by_racks}) {
        for (const auto& [machines, racks] : {std::pair{3u, 1u}, {4u, 1u}, {7u, 1u}, {4u, 2u}, {6u, 2u}, {6u, 3u}}) {
            SCOPED_TRACE(testing::Message() << machines << " machines in " << racks << " racks");
            const std::vector<Member> members = on_machines(std::vector<std::uint32_t>(machines, 4), racks);
            const Ring ring = planned(members, *replicator);
            EXPECT_EQ(ring.members, members);
            EXPECT_EQ(fewest(ring, *replicator, &Member::machine), 3u);
            EXPECT_EQ(fewest(ring, *replicator, &Member::machine, 4), std::min(machines, 4u));
            // The replicator `simple` ignores racks, so only `datacentre_aware` must use all racks for every key.
            if (replicator == &by_racks) {
                EXPECT_EQ(fewest(ring, *replicator, &Member::rack), racks);
            }
            EXPECT_LE(crowded_ppm(ring, *replicator, Replication{}), 10'000u);
            EXPECT_LE(busiest_milli(ring, *replicator), racks == 2 ? 1120u : 1020u);
            RecordProperty(std::to_string(machines) + "_in_" + std::to_string(racks) +
                               (replicator == &next_nodes ? "_simple" : "_aware"),
                           static_cast<int>(busiest_milli(ring, *replicator)));
        }
    }
}

TEST(MachinePlacement, ReplicasStayOnDifferentMachinesWhileMachinesJoinOneByOne) {
    std::vector<std::uint32_t> nodes{4, 4, 4};
    Ring ring = planned(on_machines(nodes), next_nodes);
    while (nodes.size() < 8) {
        nodes.push_back(4);
        const Placed before{ring};
        ring = planned(on_machines(nodes), next_nodes, &before.ring);
        EXPECT_EQ(fewest(ring, next_nodes, &Member::machine), 3u);
        const server::RingReport plan =
            server::figures(before.with(next_nodes), Placed{ring}.with(next_nodes), "dc1", {}, {});
        EXPECT_LE(plan.busiest_then, 1020u) << nodes.size();
        EXPECT_LE(plan.moved_milli, 1010u) << nodes.size();
        EXPECT_EQ(plan.after.machines, 1u);
        RecordProperty("busiest_" + std::to_string(nodes.size()), static_cast<int>(plan.busiest_then));
        RecordProperty("moved_" + std::to_string(nodes.size()), static_cast<int>(plan.moved_milli));
    }
}

TEST(MachinePlacement, WithAsManyMachinesAsReplicasEachMachineHoldsOneCopyRegardlessOfItsSize) {
    const Placed placed{planned(on_machines({1, 2, 8}), next_nodes)};
    std::map<std::uint32_t, std::uint32_t> held;
    for (const auto& [node, share] : server::held_shares(placed.with(next_nodes), {}))
        held[placed.ring.member(node)->machine] += share;
    for (const auto& [machine, share] : held) EXPECT_NEAR(share, 1'000'000, 10);
}

TEST(MachinePlacement, ARingWithoutMachineNamesKeepsThePlacementOfThePartitionerAndReplicator) {
    const std::vector<Member> members = contract::equals(7);
    PlanRequest request;
    request.members = members;
    const Ring ring = planned(members, next_nodes);
    EXPECT_EQ(ring, equal_partitions::EqualPartitions(1024).plan(request).value());
    Walk ours, theirs;
    for (const Claim& claim : ring.claims) {
        place_replicas(next_nodes, ring, claim.first, Replication{}, ours);
        next_nodes.walk(ring, claim.first, Replication{}, theirs);
        ASSERT_EQ(ours.nodes, theirs.nodes);
    }
    EXPECT_FALSE(server::survival(Placed{ring}.with(next_nodes), "dc1").machines);
}

TEST(MachinePlacement, EachDataCentreKeepsItsNumberOfReplicas) {
    std::vector<Member> members = on_machines({3, 3, 3, 3});
    for (Member& member : members)
        if (member.machine == port::machine_number("m0")) member.datacentre = "west";
    const Ring ring = planned(members, by_racks);
    Walk walk;
    for (const Claim& claim : ring.claims) {
        place_replicas(by_racks, ring, claim.first, Replication{}, walk);
        ASSERT_EQ(walk.owners, 6u);
        std::multiset<std::uint32_t> used;
        for (std::uint32_t i = 0; i < walk.owners; ++i) used.insert(ring.member(walk.nodes[i])->machine);
        for (const char* east : {"m1", "m2", "m3"}) ASSERT_EQ(used.count(port::machine_number(east)), 1u);
    }
}

TEST(MachinePlacement, APlanThatLeavesFewerMachinesThanReplicasIsRefusedUnlessAllowed) {
    const Placed three{planned(on_machines({2, 2, 2}), next_nodes)};
    const Placed two{planned(on_machines({2, 2}), next_nodes, &three.ring)};
    const auto refused = server::check_machine_spread(three.with(next_nodes), two.with(next_nodes), {});
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().detail.find("its 3 replicas on only 2 machines (currently 3)"), std::string::npos);
    EXPECT_TRUE(server::check_machine_spread(three.with(next_nodes), two.with(next_nodes), {"few-machines"}));
    EXPECT_TRUE(server::check_machine_spread(two.with(next_nodes), two.with(next_nodes), {})) << "no worse";
    EXPECT_EQ(server::survival(two.with(next_nodes), "dc1").machines, 0u);
}

TEST(MachinePlacement, AMachineWithNodesInTwoRacksIsRejected) {
    std::vector<Member> members = on_machines({2, 2});
    EXPECT_TRUE(balance::check_machine_places(members, {"m0", "m1"}));
    std::ranges::find(members, port::machine_number("m1"), &Member::machine)->rack = "elsewhere";
    EXPECT_TRUE(balance::check_machine_places(members, {"m0"})) << "only those that a plan touches";
    EXPECT_FALSE(balance::check_machine_places(members, {"m0", "m1"}));
}

TEST(MachinePlacement, AMachineNameAlwaysHashesToTheSameNumber) {
    EXPECT_EQ(port::machine_number(""), 0u);
    EXPECT_EQ(port::machine_number("shop-1"), 1242573263u);
}

TEST(MachinePlacement, TheMetadataUsesANewerFormatOnlyWhileMembersNameTheirMachines) {
    ledger::Agreed state;
    state.ring = planned(contract::equals(3), next_nodes);
    EXPECT_EQ(ledger::format_of(state), 1u);
    const Ring plain = state.ring;

    state.move.former.push_back(port::FormerRing{planned(on_machines({2, 1}), next_nodes), {}});
    state.move.spans.push_back(port::RingSpan{0, 0, port::MoveStage::stable, Epoch{2}});
    state.ring = planned(on_machines({2}), next_nodes, &state.move.former[0].ring);
    ledger::name_machines(state, std::vector<std::string>{"m1", "", "m0", "m1"});
    EXPECT_EQ(ledger::format_of(state), 800u);
    const Bytes bytes = ledger::encode_agreed(state);
    EXPECT_EQ(ledger::decode_agreed(bytes).value(), state);
    EXPECT_FALSE(ledger::decode_agreed(View(bytes).substr(0, bytes.size() - 1)));
    EXPECT_EQ(ledger::machine_name(state, contract::member(100).node), "m1") << "it is still leaving";

    ledger::Agreed next = state;
    next.move = {};
    ledger::follow(state, Epoch{3}, next);
    EXPECT_EQ(next.machines, std::vector<std::string>{"m0"});
    next.ring = plain;
    ledger::follow(state, Epoch{4}, next);
    EXPECT_EQ(ledger::format_of(next), 1u);
}

}  // namespace
}  // namespace ashlar::ring
