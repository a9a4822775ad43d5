// Preference lists now end after the fallback nodes, whereas those of release 0.9 listed every member. Tests that both
// kinds of list begin with the same nodes.
#include "ring/preference_lists.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>

#include "datacentre_aware.h"
#include "kit/short_walk.h"
#include "kit/text.h"
#include "ring/ring_cache.h"
#include "simple.h"

namespace ashlar::ring {
namespace {

using Members = std::vector<const Member*>;

/// Interleaves members by group: first one member of each group, then a second member of each, and so on.
template <class Group>
Members in_turns(const Members& members, Group group_of) {
    std::map<decltype(group_of(*members.front())), std::size_t> met;
    std::multimap<std::size_t, const Member*> turns;
    for (const Member* member : members) turns.emplace(met[group_of(*member)]++, member);
    Members out;
    for (const auto& [turn, member] : turns) out.push_back(member);
    return out;
}

/// Reimplements the two replicators of release 0.9, which list every member, as a third-party plugin may still do.
class CompleteLists final : public Replicator {
public:
    explicit CompleteLists(bool by_datacentre) : by_datacentre_(by_datacentre) {}

    void walk(const Ring& ring, Token token, const Replication& replication, Walk& walk) const noexcept override {
        ++walks;
        Members met;
        std::set<NodeId> seen;
        const auto meet = [&](const Member* member) {
            if (member->capacity != 0 && seen.insert(member->node).second) met.push_back(member);
        };
        for (std::size_t i = 0, first = ring.partition_of(token); i < ring.claims.size(); ++i)
            meet(ring.member(ring.claims[(first + i) % ring.claims.size()].owner));
        for (const Member& member : ring.members) meet(&member);
        walk = {};
        if (by_datacentre_) return interleave(met, replication, walk);
        for (const Member* member : met) walk.nodes.push_back(member->node);
        walk.owners = std::min(replication.replicas, static_cast<std::uint32_t>(met.size()));
    }
    Result<std::vector<Need>> needs(const Consistency&, const Ring&, const Replication&, View) const noexcept override {
        return std::vector<Need>{};
    }
    Result<void> check(const Replication&) const noexcept override { return {}; }

    mutable std::size_t walks = 0;

private:
    static void interleave(const Members& met, const Replication& replication, Walk& walk) {
        std::vector<std::string> names;
        std::map<std::string, Members> datacentres;
        for (const Member* member : met) {
            if (!datacentres.contains(member->datacentre)) names.push_back(member->datacentre);
            datacentres[member->datacentre].push_back(member);
        }
        // Replicas come first, then fallback nodes, then all others. Within each part, the data centres take turns.
        std::multimap<std::pair<int, std::size_t>, NodeId> order;
        for (const std::string& name : names) {
            std::size_t wanted = replication.per_datacentre.empty() ? replication.replicas : 0;
            for (const auto& [named, count] : replication.per_datacentre) wanted += named == name ? count : 0;
            const Members members = in_turns(datacentres[name], [](const Member& member) { return member.rack; });
            for (std::size_t i = 0; i < members.size(); ++i) {
                const int part = i < wanted ? 0 : wanted != 0 ? 1 : 2;
                order.emplace(std::pair(part, part == 0 ? i : i - wanted), members[i]->node);
                if (part == 0) ++walk.owners;
            }
        }
        for (const auto& [place, node] : order) walk.nodes.push_back(node);
    }

    bool by_datacentre_;
};

/// Returns the preference list that the kernel of release 0.9 derives from a complete list.
Walk released_list(const Replicator& replicator, const Ring& ring, Token token, const Replication& replication) {
    Walk walk;
    replicator.walk(ring, token, replication, walk);
    std::map<std::string, Members> datacentres;
    for (const NodeId node : walk.nodes) datacentres[ring.member(node)->datacentre].push_back(ring.member(node));
    for (auto& [name, members] : datacentres) {
        members = in_turns(members, [](const Member& member) {
            return std::pair(member.machine, member.machine == 0 ? member.node : NodeId{});
        });
        std::ranges::reverse(members);
    }
    for (NodeId& node : walk.nodes) {
        Members& members = datacentres[ring.member(node)->datacentre];
        node = members.back()->node;
        members.pop_back();
    }
    return walk;
}

/// Returns a random ring whose data centres, racks and machines have very unequal sizes. Some members have no capacity
/// or no partition.
Ring random_ring(std::mt19937_64& random) {
    const auto skewed = [&random](std::uint64_t count) { return std::min(random() % count, random() % count); };
    const std::uint64_t nodes = 1 + random() % 150, datacentres = 1 + skewed(5), racks = 1 + skewed(30);
    const std::uint64_t machines = random() % 3 == 0 ? 0 : 1 + skewed(12);
    const bool machines_span_racks = random() % 8 == 0;
    Ring ring;
    for (std::uint64_t i = 0; i < nodes; ++i) {
        const std::uint64_t datacentre = skewed(datacentres), rack = skewed(racks);
        Member member{NodeId{random() | 1}, kit::text("dc", datacentre), kit::text("r", rack),
                      i != 0 && random() % 12 == 0 ? 0u : 1u};
        if (machines != 0 && random() % 20 != 0)
            member.machine = static_cast<std::uint32_t>(1 + skewed(machines) +
                                                        (machines_span_racks ? 0 : 100 * rack + 10'000 * datacentre));
        ring.members.push_back(member);
    }
    std::ranges::sort(ring.members, {}, &Member::node);
    const std::uint64_t claims = 1 + random() % 300;
    for (std::uint64_t i = 0; i < claims; ++i)
        ring.claims.push_back({~Token{0} / claims * i, ring.members[skewed(nodes)].node});
    return ring;
}

std::vector<NodeId> beginning_of(const Walk& walk) {
    const std::size_t length = std::min(walk.nodes.size(), walk.owners + kit::fallback_nodes);
    return {walk.nodes.begin(), walk.nodes.begin() + static_cast<std::ptrdiff_t>(length)};
}

TEST(PreferenceLists, BeginWithTheSameNodesAsTheUntruncatedListsOfOlderReleases) {
    const simple::Simple next_nodes;
    const datacentre_aware::DatacentreAware by_datacentres;
    for (std::uint64_t seed = 0; seed < 240; ++seed) {
        std::mt19937_64 random(seed);
        const Ring ring = random_ring(random);
        const bool by_datacentre = seed % 2 == 1;
        Replication replication{static_cast<std::uint32_t>(1 + random() % 7), {}};
        if (by_datacentre && random() % 2 == 0) replication.per_datacentre = {{"dc0", 2}, {"dc2", 9}};
        const CompleteLists released(by_datacentre);
        const Replicator& ours = by_datacentre ? static_cast<const Replicator&>(by_datacentres) : next_nodes;
        const auto lists = PreferenceLists::of(seed % 11 == 0 ? released : ours, ring, replication);
        for (std::size_t at = 0; at < ring.claims.size(); at += 7) {
            const Walk expected = released_list(released, ring, ring.claims[at].first, replication);
            const Walk found = lists->walk(at);
            ASSERT_EQ(found.owners, expected.owners) << "seed " << seed << ", partition " << at;
            ASSERT_EQ(beginning_of(found), beginning_of(expected)) << "seed " << seed << ", partition " << at;
            std::map<View, std::size_t> fallbacks;
            for (std::size_t i = found.owners; i < found.nodes.size(); ++i)
                ASSERT_LE(++fallbacks[ring.member(found.nodes[i])->datacentre], kit::fallback_nodes);
        }
    }
}

TEST(PreferenceLists, OwnedByReturnsExactlyThePartitionsThatANodeReplicates) {
    std::mt19937_64 random(5);
    const Ring ring = random_ring(random);
    const auto lists = PreferenceLists::of(simple::Simple(), ring, {});
    for (const Member& member : ring.members) {
        std::vector<std::uint32_t> expected;
        for (std::uint32_t at = 0; at < ring.claims.size(); ++at)
            if (std::ranges::count(lists->owners(at), member.node) != 0) expected.push_back(at);
        EXPECT_TRUE(std::ranges::equal(lists->owned_by(member.node), expected));
    }
    EXPECT_TRUE(lists->owned_by(NodeId{2}).empty());
}

TEST(RingCache, ReusesPreferenceListsOnlyIfTheRingReplicatorAndReplicationAreUnchanged) {
    std::mt19937_64 random(5);
    const Ring ring = random_ring(random);
    const CompleteLists replicator(false);
    RingCache cache;
    const auto lists_after = [&](auto change, const std::string& name = "one", const Replication& replication = {}) {
        auto changed = std::make_shared<Ring>(ring);
        change(*changed);
        return cache.lists(name, replicator, changed, replication);
    };
    const auto nothing = [](Ring&) {};
    auto lists = lists_after(nothing);
    EXPECT_EQ(lists_after([](Ring& next) { ++next.epoch.value; }), lists);
    EXPECT_EQ(replicator.walks, ring.claims.size());
    EXPECT_NE(lists_after([](Ring& next) { next.members.back().rack = "other"; }), lists);
    EXPECT_NE(lists_after([](Ring& next) { ++next.members.back().machine; }), lists);
    EXPECT_NE(lists_after([](Ring& next) { next.claims.back().owner = next.members.back().node; }), lists);
    EXPECT_NE(lists_after(nothing, "another"), lists);
    EXPECT_NE(lists_after(nothing, "one", Replication{2, {}}), lists);

    const std::weak_ptr<const PreferenceLists> unused = std::exchange(lists, nullptr);
    EXPECT_TRUE(unused.expired());
}

TEST(RingCache, DoesNotReturnPreferenceListsThatAWorkerMayStillBeComputing) {
    std::mt19937_64 random(5);
    const auto ring = std::make_shared<const Ring>(random_ring(random));
    const CompleteLists replicator(false);
    RingCache cache;
    const RingCache::Reserved reserved = cache.reserve("one", ring, {});
    EXPECT_FALSE(reserved.is_ready);
    EXPECT_EQ(cache.reserve("one", ring, {}).lists, reserved.lists);
    EXPECT_NE(cache.lists("one", replicator, ring, {}), reserved.lists);
    reserved.lists->compute(replicator);
    cache.mark_ready(*reserved.lists);
    EXPECT_EQ(cache.lists("one", replicator, ring, {}), reserved.lists);
}

}  // namespace
}  // namespace ashlar::ring
