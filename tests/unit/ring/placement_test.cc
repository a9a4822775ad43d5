#include "ring/placement.h"

#include <gtest/gtest.h>

#include <map>

namespace ashlar::ring {
namespace {

/// Each claim's owner and the next claim's, in turns the other way round; counts how often it is asked.
class Neighbours final : public Replicator {
public:
    void walk(const Ring& ring, Token token, const Replication&, Walk& walk) const noexcept override {
        const std::size_t at = ring.partition_of(token);
        const NodeId next = ring.claims[(at + 1) % ring.claims.size()].owner;
        walk.nodes = {ring.claims[at].owner, next, NodeId{99}};
        if (at % 2 == 1) std::swap(walk.nodes[0], walk.nodes[1]);
        walk.owners = 2;
        ++asked[at];
    }
    Result<std::vector<Need>> needs(const Consistency&, const Ring&, const Replication&, View) const noexcept override {
        return std::vector<Need>{};
    }
    Result<void> check(const Replication&) const noexcept override { return {}; }

    mutable std::map<std::size_t, int> asked;
};

/// Returns a ring whose members are nodes 1 to 4, without any partitions.
std::shared_ptr<Ring> ring_of_four() {
    auto ring = std::make_shared<Ring>();
    for (std::uint64_t node = 1; node <= 4; ++node) ring->members.emplace_back().node = NodeId{node};
    return ring;
}

TEST(Placement, KnowsHowFarTheSameNodesOwn) {
    auto ring = ring_of_four();
    for (std::uint64_t owner : {1, 2, 1, 2, 3, 4, 1, 2})
        ring->claims.push_back(Claim{ring->claims.size() << 61, {owner}});
    Neighbours replicator;
    Placement placement(ring, replicator, {}, {});
    auto claims = [](std::uint64_t first, std::uint64_t last) {
        return TokenRange{first << 61, (last << 61) + (~Token{0} >> 3)};
    };
    // Owners: 12 12 12 23 34 41 12 21.
    EXPECT_EQ(placement.run(Token{1} << 61), claims(0, 2));
    EXPECT_EQ(placement.run(0), claims(0, 2));
    EXPECT_EQ(placement.run((Token{3} << 61) - 1), claims(0, 2));
    EXPECT_EQ(placement.run(Token{3} << 61), claims(3, 3));
    EXPECT_EQ(placement.run(Token{4} << 61), claims(4, 4));
    EXPECT_EQ(placement.run(Token{5} << 61), claims(5, 5));
    EXPECT_EQ(placement.run(~Token{0}), claims(6, 7)) << "the circle's end ends a run";
    for (auto [partition, times] : replicator.asked) EXPECT_EQ(times, 1) << "for partition " << partition;
}

TEST(Placement, KeepsEqualListsOnceAndFindsUnequalPartitions) {
    auto ring = ring_of_four();
    const std::vector<Token> firsts{0, 5, Token{1} << 63, (Token{1} << 63) + 1, ~Token{0} - 1, ~Token{0}};
    for (const Token first : firsts) ring->claims.push_back(Claim{first, {ring->claims.size() % 3 + 1}});
    Neighbours replicator;
    Placement placement(ring, replicator, {}, {});
    for (std::size_t partition = 0; partition < firsts.size(); ++partition) {
        Walk expected;
        replicator.walk(*ring, firsts[partition], {}, expected);
        EXPECT_EQ(placement.walk(ring->range_of(partition).first).nodes, expected.nodes) << partition;
        EXPECT_EQ(placement.walk(ring->range_of(partition).last).nodes, expected.nodes) << partition;
    }

    auto even = ring_of_four();
    for (std::uint64_t owner : {1, 2, 1, 3}) even->claims.push_back(Claim{even->claims.size() << 62, {owner}});
    Placement shared(even, replicator, {}, {});
    EXPECT_EQ(&shared.walk(0), &shared.walk(Token{1} << 62));
    EXPECT_NE(&shared.walk(0), &shared.walk(Token{2} << 62));
}

/// Each claim's owner alone.
class Owner final : public Replicator {
public:
    void walk(const Ring& ring, Token token, const Replication&, Walk& walk) const noexcept override {
        walk.nodes = {ring.claims[ring.partition_of(token)].owner};
        walk.owners = 1;
    }
    Result<std::vector<Need>> needs(const Consistency&, const Ring&, const Replication&, View) const noexcept override {
        return std::vector<Need>{};
    }
    Result<void> check(const Replication&) const noexcept override { return {}; }
};

/// Two partitions whose owners change places: the same nodes write both, and one of them is read for each.
TEST(Placement, OneQuestionNeverCoversPartitionsThatOthersAreReadFor) {
    constexpr Token second = Token{1} << 63;
    const std::vector<Member> members{Member{NodeId{1}, {}, {}}, Member{NodeId{2}, {}, {}}};
    Ring wanted;
    wanted.members = members;
    wanted.claims = {Claim{0, NodeId{2}}, Claim{second, NodeId{1}}};
    port::RingMove move;
    move.former.resize(1);
    move.former[0].ring.members = members;
    move.former[0].ring.claims = {Claim{0, NodeId{1}}, Claim{second, NodeId{2}}};
    move.spans = {port::RingSpan{0, 0, port::MoveStage::joint, Epoch{2}}};
    Owner replicator;
    Placement placement(std::make_shared<const Topology>(wanted, members, move), replicator, {{}, {}}, {});
    EXPECT_EQ(placement.writers(0).owners, 2u);
    EXPECT_EQ(placement.run(0), (TokenRange{0, second - 1}));
}

}  // namespace
}  // namespace ashlar::ring
