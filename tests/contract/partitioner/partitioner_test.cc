// What every partitioner promises, measured on rings of many shapes.
#include <gtest/gtest.h>

#include <ostream>
#include <string>
#include <vector>

#include "kit/hash.h"
#include "made.h"
#include "outside_plugin.h"
#include "partitioner/rings.h"

extern "C" {
extern const ashlar::Descriptor ashlar_plugin_partitioner_equal_partitions;
extern const ashlar::Descriptor ashlar_plugin_partitioner_hash_ring;
extern const ashlar::Descriptor ashlar_plugin_partitioner_ordered;
}

namespace ashlar::contract {
namespace {

struct PartitionerCase {
    const Descriptor* descriptor;
    Overrides settings;
    std::uint64_t imbalance_milli;  ///< busiest over mean, at 32 claims or more for every node
    std::uint64_t moved_milli;      ///< of the least possible, when a node joins or leaves
    bool hashed;                    ///< tokens tell nothing of their keys, and spread evenly
    bool chosen;                    ///< claims are dealt out: neighbours differ, a successor takes its predecessor's
    bool loads;                     ///< what was measured moves off busy nodes
};
void PrintTo(const PartitionerCase& c, std::ostream* out) {
    *out << c.descriptor->name;
}

class PartitionerContract : public testing::TestWithParam<PartitionerCase> {
protected:
    Ring plan(const std::vector<Member>& members, const Ring* current = nullptr, std::uint32_t replicas = 3,
              std::span<const ClaimLoad> loads = {}) {
        PlanRequest request;
        request.loads = loads;
        request.members = members;
        request.current = current;
        request.replicas = replicas;
        Result<Ring> ring = partitioner_->plan(request);
        EXPECT_TRUE(ring) << ring.error().detail;
        if (!ring) return {};
        // A module of an earlier release does not copy it, and the node sets it anew in any case.
        for (Member& member : ring->members) member.machine = 0;
        return *ring;
    }
    /// Claims alone, and all that a node holds as one of so many replicas.
    void expect_balanced(const Ring& ring, std::uint32_t replicas = 3) {
        EXPECT_LE(imbalance_milli(ring, 1), GetParam().imbalance_milli);
        EXPECT_LE(imbalance_milli(ring, replicas), GetParam().imbalance_milli);
    }

    Made<Partitioner> partitioner_{*GetParam().descriptor, GetParam().settings};
};

void expect_sound(const Ring& ring, const std::vector<Member>& members) {
    EXPECT_EQ(ring.members, members);
    ASSERT_FALSE(ring.claims.empty());
    EXPECT_EQ(ring.claims.front().first, 0u) << "the first claim must start at token 0";
    for (std::size_t i = 0; i < ring.claims.size(); ++i) {
        if (i > 0) {
            EXPECT_LT(ring.claims[i - 1].first, ring.claims[i].first);
        }
        const Member* owner = ring.member(ring.claims[i].owner);
        ASSERT_NE(owner, nullptr);
        EXPECT_GT(owner->capacity, 0u);
    }
}

TEST_P(PartitionerContract, KeepsTheOrderOfKeysIfItSaysSo) {
    if ((GetParam().descriptor->capabilities & keeps_key_order) == 0) return;
    std::set<Bytes> keys{""};
    for (int length = 0; length < 10; ++length)
        for (const Bytes& key : std::set<Bytes>(keys))
            for (const char byte : {'\0', 'a', '\xff'})
                if (length < 4 || key.starts_with("aaaa")) keys.insert(key + byte);
    keys.erase("");
    EXPECT_TRUE(std::ranges::is_sorted(keys, {}, [this](const Bytes& key) { return partitioner_->token(key); }));
}

TEST_P(PartitionerContract, ComputesTokensWithTheFunctionThatItDeclares) {
    const std::uint64_t declared = GetParam().descriptor->capabilities;
    for (const std::string& key : {std::string("cup"), std::string("{user}:17/\xff"), std::string(300, 'k')}) {
        Token prefix = 0;
        for (std::size_t i = 0; i < 8; ++i) prefix = prefix << 8 | (i < key.size() ? static_cast<unsigned char>(key[i]) : 0u);
        EXPECT_TRUE((declared & xxh3_tokens) == 0 || partitioner_->token(key) == kit::hash64(key)) << key;
        EXPECT_TRUE((declared & key_prefix_tokens) == 0 || partitioner_->token(key) == prefix) << key;
    }
}

TEST_P(PartitionerContract, IsPure) {
    EXPECT_NE(GetParam().descriptor->capabilities & Capability::deterministic, 0u);
    EXPECT_NE(GetParam().descriptor->capabilities & Capability::cluster_affecting, 0u);
    Made<Partitioner> other(*GetParam().descriptor, GetParam().settings);
    EXPECT_EQ(partitioner_->token("key"), other->token("key"));
    const auto members = equals(7, 3, 2);
    const Ring first = plan(members);
    PlanRequest request;
    request.members = members;
    EXPECT_EQ(*other->plan(request), first);
}

TEST_P(PartitionerContract, TokensSpreadOverTheCircle) {
    if (!GetParam().hashed) GTEST_SKIP() << "the partitioner preserves key order (hashed=0)";
    std::array<int, 16> sixteenth{};
    for (int i = 0; i < 16'000; ++i) ++sixteenth[partitioner_->token("key" + std::to_string(i)) >> 60];
    for (int count : sixteenth) EXPECT_NEAR(count, 1000, 200);
}

TEST_P(PartitionerContract, RingsAreSound) {
    for (std::uint32_t nodes : {1u, 2u, 3u, 4u, 5u, 10u, 31u}) {
        const auto members = equals(nodes);
        const Ring ring = plan(members);
        EXPECT_EQ(ring.epoch.value, 1u);
        expect_sound(ring, members);
        EXPECT_EQ(plan(members, &ring).epoch.value, 2u);
        for (std::size_t i = 0; i < ring.claims.size(); ++i)
            EXPECT_EQ(walk(ring, i, 3).size(), std::min<std::size_t>(3, nodes));
    }
}

TEST_P(PartitionerContract, NobodyWithCapacityIsRefusedInWords) {
    PlanRequest request;
    EXPECT_EQ(partitioner_->plan(request).error().code, Code::invalid_request);
    const std::vector<Member> standby{member(1, 0)};
    request.members = standby;
    EXPECT_EQ(partitioner_->plan(request).error().code, Code::invalid_request);
    EXPECT_FALSE(partitioner_->plan(request).error().detail.empty());
}

TEST_P(PartitionerContract, StandbysOwnNothing) {
    const auto members = with(equals(4), member(9, 0));
    expect_sound(plan(members), members);
}

TEST_P(PartitionerContract, SharesAreEqual) {
    for (std::uint32_t nodes : {2u, 3u, 4u, 5u, 7u, 12u, 20u, 31u, 32u}) expect_balanced(plan(equals(nodes)));
}

TEST_P(PartitionerContract, SharesFollowCapacity) {
    std::vector<Member> members;
    for (std::uint32_t i = 0; i < 9; ++i) members.push_back(member(i, 1 + i % 3));
    EXPECT_LE(imbalance_milli(plan(sorted(members)), 1), GetParam().imbalance_milli);
}

TEST_P(PartitionerContract, TheSameMembersMoveNothing) {
    const auto members = equals(6, 3);
    const Ring ring = plan(members);
    EXPECT_EQ(plan(members, &ring).claims, ring.claims);
}

TEST_P(PartitionerContract, JoiningMovesLittleMoreThanItMust) {
    for (std::uint32_t replicas : {2u, 3u}) {
        std::vector<Member> members = equals(1);
        Ring ring = plan(members, nullptr, replicas);
        for (std::uint32_t i = 1; i < 16; ++i) {
            members = with(members, member(i));
            const Ring next = plan(members, &ring, replicas);
            expect_sound(next, members);
            const std::uint64_t least = held(next, replicas)[member(i).node];
            EXPECT_LE(moved(ring, next, replicas) * 1000, least * GetParam().moved_milli) << i + 1 << " nodes";
            ring = next;
        }
        expect_balanced(ring, replicas);
    }
}

TEST_P(PartitionerContract, LeavingMovesLittleMoreThanItMust) {
    for (std::uint32_t replicas : {2u, 3u}) {
        std::vector<Member> members = equals(16);
        Ring ring = plan(members, nullptr, replicas);
        while (members.size() > replicas) {
            const NodeId gone = members[members.size() / 2].node;
            const std::uint64_t least = held(ring, replicas)[gone];
            members = without(members, gone);
            const Ring next = plan(members, &ring, replicas);
            expect_sound(next, members);
            EXPECT_LE(moved(ring, next, replicas) * 1000, least * GetParam().moved_milli) << members.size() << " nodes";
            if (members.size() >= 2 * replicas - 1) expect_balanced(next, replicas);
            // Fewer leave no room to keep neighbours apart without moving more: a little balance is the price.
            EXPECT_LE(imbalance_milli(next, 1), GetParam().imbalance_milli);
            EXPECT_LE(imbalance_milli(next, replicas), GetParam().imbalance_milli * 11 / 10);
            ring = next;
        }
    }
}

TEST_P(PartitionerContract, ReplacingMovesTheShareOfTheTwo) {
    const auto before = equals(9, 3);
    const Ring ring = plan(before);
    const NodeId gone = before[4].node;
    const auto after = with(without(before, gone), member(50, 1, before[4].datacentre, before[4].rack));
    const Ring next = plan(after, &ring);
    // Where chance places nodes, the newcomer's places are others than the leaver's: both shares move.
    const std::uint64_t least = held(ring, 3)[gone] + (GetParam().chosen ? 0 : held(next, 3)[member(50).node]);
    EXPECT_LE(moved(ring, next, 3) * 1000, least * GetParam().moved_milli);
    expect_balanced(next);
}

TEST_P(PartitionerContract, AHeavierNodeGetsItsShare) {
    auto members = equals(8);
    const Ring ring = plan(members);
    members[2].capacity = 2;
    const Ring next = plan(members, &ring);
    expect_balanced(next);
    const auto before = held(ring, 3), after = held(next, 3);
    const std::uint64_t least = after.at(members[2].node) - before.at(members[2].node);
    // Its old claims stand in the way of new ones, so some go round.
    EXPECT_LE(moved(ring, next, 3) * 1000, least * std::max<std::uint64_t>(GetParam().moved_milli, 2000));
}

TEST_P(PartitionerContract, NeighboursAreDistinctNodes) {
    if (!GetParam().chosen) GTEST_SKIP() << "the partitioner does not promise distinct neighbours (chosen=0)";
    for (std::uint32_t replicas : {2u, 3u, 5u})
        for (std::uint32_t nodes = replicas; nodes <= 20; ++nodes) {
            // Where N nodes own everything in turn, a power of two is no multiple of N: the wrap repeats.
            const std::size_t allowed = nodes <= replicas + 2 ? replicas - 1 : 0;
            EXPECT_LE(repeats(plan(equals(nodes), nullptr, replicas), replicas), allowed) << nodes << " nodes";
        }
}

TEST_P(PartitionerContract, NeighboursStayDistinctWhenNodesComeAndGo) {
    if (!GetParam().chosen) GTEST_SKIP() << "the partitioner does not promise distinct neighbours (chosen=0)";
    auto members = equals(5);
    Ring ring = plan(members);
    for (std::uint32_t i = 5; i < 14; ++i) {
        members = with(members, member(i));
        ring = plan(members, &ring);
        EXPECT_EQ(repeats(ring, 3), 0u) << members.size() << " nodes";
    }
    while (members.size() > 6) {
        members = without(members, members[members.size() / 3].node);
        ring = plan(members, &ring);
        EXPECT_EQ(repeats(ring, 3), 0u) << members.size() << " nodes";
    }
}

TEST_P(PartitionerContract, NeighboursAreDistinctRacksAndDataCentres) {
    if (!GetParam().chosen) GTEST_SKIP() << "the partitioner does not promise distinct neighbours (chosen=0)";
    const auto members = equals(12, 2, 3);  // three data centres of two racks of two nodes
    for (std::uint32_t replicas : {3u, 6u}) {
        const Ring ring = plan(members, nullptr, replicas);
        std::size_t crowded = 0;
        for (std::size_t i = 0; i + replicas <= ring.claims.size(); ++i) {
            std::set<std::string> centres, racks;
            for (std::size_t k = 0; k < replicas; ++k) {
                const Member* m = ring.member(ring.claims[i + k].owner);
                centres.insert(m->datacentre);
                racks.insert(m->datacentre + m->rack);
            }
            crowded += centres.size() < 3 || racks.size() < replicas ? 1 : 0;
        }
        EXPECT_LE(crowded, replicas) << "neighbours may share a rack or data centre only where the ring wraps around";
    }
}

/// One member's claims are busier than others, some of them much. Cuts of the next ring may differ.
struct Measured {
    std::vector<ClaimLoad> loads;
    std::map<NodeId, std::uint64_t> of(const Ring& before, const Ring& ring) const {
        std::map<NodeId, std::uint64_t> out;
        for (std::size_t i = 0; i < ring.claims.size(); ++i) {
            const std::size_t was = before.partition_of(ring.claims[i].first);
            // A claim that was cut: each part has so much of its load as of its tokens.
            const std::uint64_t parts = length(before, was) / length(ring, i);
            out[ring.claims[i].owner] += loads[was].requests / std::max<std::uint64_t>(parts, 1);
        }
        return out;
    }
    std::uint64_t busiest_milli(const Ring& before, const Ring& ring) const {
        std::uint64_t most = 0, all = 0;
        for (const auto& [node, load] : of(before, ring)) {
            most = std::max(most, load);
            all += load;
        }
        return most * ring.members.size() * 1000 / all;
    }
};
Measured hot_claims_of(const Ring& ring, NodeId busy) {
    Measured out;
    for (std::size_t i = 0; i < ring.claims.size(); ++i) {
        const bool is_hot = ring.claims[i].owner == busy && i % 16 < 4;
        out.loads.push_back({is_hot ? 3000u : 100u + i % 7, 0});
    }
    return out;
}

TEST_P(PartitionerContract, MeasuredLoadMovesOffABusyNodeAndStaysThere) {
    if (!GetParam().loads) GTEST_SKIP() << "the partitioner balances by capacity only (loads=0)";
    const auto members = equals(6);
    const Ring ring = plan(members);
    const Measured measured = hot_claims_of(ring, members[2].node);
    ASSERT_GT(measured.busiest_milli(ring, ring), 1500u);
    const Ring next = plan(members, &ring, 3, measured.loads);
    expect_sound(next, members);
    EXPECT_LE(measured.busiest_milli(ring, next), 1060u);
    EXPECT_LE(moved(ring, next, 3), held(ring, 3)[members[2].node] / 3)
        << "a few busy claims should move, not many idle ones";
    const std::size_t cuts = next.claims.size() - ring.claims.size();
    EXPECT_LE(repeats(next, 3), repeats(ring, 3) + 3 * cuts)
        << "only split claims may add neighbours with the same owner";
    // Plans without loads keep it.
    EXPECT_EQ(plan(members, &next).claims, next.claims);
    const Ring more = plan(with(members, member(20)), &next);
    EXPECT_LE(moved(next, more, 3) * 10, held(more, 3)[member(20).node] * 13);
    EXPECT_LE(measured.busiest_milli(ring, more), 1300u);
}

std::vector<PartitionerCase> all_partitioners() {
    if (const Descriptor* outside = outside_plugin(); outside != nullptr)
        return {{outside,
                 {},
                 outside_promise("imbalance_milli", 1350),
                 outside_promise("moved_milli", 1100),
                 outside_promise("hashed", 1) != 0,
                 outside_promise("chosen", 0) != 0,
                 outside_promise("loads", 0) != 0}};
    return {{&ashlar_plugin_partitioner_equal_partitions, {}, 1030, 1100, true, true, true},
            {&ashlar_plugin_partitioner_hash_ring, {}, 1350, 1001, true, false, false},
            {&ashlar_plugin_partitioner_ordered, {{"alphabet", "bytes"}}, 1035, 1100, false, true, true}};
}

INSTANTIATE_TEST_SUITE_P(, PartitionerContract, testing::ValuesIn(all_partitioners()),
                         [](const auto& made) { return std::string(made.param.descriptor->name); });

}  // namespace
}  // namespace ashlar::contract
