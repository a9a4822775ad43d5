// Which node may replace which member, and what a node without a place is told.
#include "consensus/node_replacement.h"

#include <gtest/gtest.h>

namespace ashlar::test {
namespace {

wire::RosterEntry entry(std::uint64_t node, const char* name, const char* at) {
    wire::RosterEntry out;
    out.node = NodeId{node};
    out.name = name;
    out.datacentre = "dc1";
    out.rack = "r1";
    out.background_at = at;
    return out;
}

struct Outside : ::testing::Test {
    Outside() { held.ring.members = {Member{NodeId{1}, "dc1", "r1", 1}, Member{NodeId{2}, "dc1", "r1", 1}}; }
    std::string told(Duration after = seconds(30)) const {
        std::vector<consensus::PeerView> seen{{&first, PeerState::alive}};
        if (has_second) seen.push_back({&second, second_is});
        seen.push_back({&self, PeerState::alive});
        if (has_other) seen.push_back({&other, PeerState::alive});
        return consensus::prospects(held, seen, self, after);
    }
    bool says(const char* words, Duration after = seconds(30)) const {
        return told(after).find(words) != std::string::npos;
    }

    ledger::Agreed held;
    wire::RosterEntry first = entry(1, "a", "a:4"), second = entry(2, "b", "b:4"), self = entry(9, "b", "b:4"),
                      other = entry(10, "b", "x:4");
    PeerState second_is = PeerState::down;
    bool has_second = true, has_other = false;
};

TEST_F(Outside, WhoComesBackEmptyIsToldToWait) {
    const std::string wait =
        "it is waiting to replace b (0000000000000002) at b:4 once that node has been down for 30 s "
        "(cluster.replace_dead_node_after)";
    EXPECT_EQ(told(), wait);
    second_is = PeerState::alive;
    EXPECT_EQ(told(), wait) << "where the old one listened this one does: nobody has noticed yet";
    self.background_at = "c:4";
    EXPECT_EQ(told(), wait + "; if that node is still in use, give this node a different node.name");
    has_second = false;
    EXPECT_TRUE(says("it is waiting to replace the node named b")) << "others may have noted its name";
}

TEST_F(Outside, WhoCannotTakeAPlaceIsToldWhatToChange) {
    EXPECT_TRUE(says("cluster.replace_dead_node_after is 0", Duration{0}));
    EXPECT_TRUE(says("start it with its original data directory", Duration{0}));
    self.rack = "r2";
    EXPECT_TRUE(says("is in data centre dc1, rack r1"));
    self.rack = "r1";
    has_other = true;
    EXPECT_TRUE(says("2 other nodes are named b"));
    self.name = "c";
    EXPECT_TRUE(says("add it with `ashlar cluster plan --join c`"));
    self.name = "b";
    held.ring.members.pop_back();
    EXPECT_TRUE(says("stop one of the two"));
}

TEST(NodeReplacement, AWipedMemberIsKnownByTheNameThatIsNotedWhenNobodyHasHeardOfItsOldId) {
    ledger::Agreed held;
    held.ring.members = {Member{NodeId{1}, "dc1", "r1", 1}, Member{NodeId{2}, "dc1", "r1", 4}};
    wire::RosterEntry own, empty;
    own.node = NodeId{1};
    own.name = "a";
    own.epoch.value = 5;
    empty.node = NodeId{9};
    empty.name = "b";
    empty.datacentre = "dc1";
    empty.rack = "r1";
    const std::vector<consensus::PeerView> seen{{&own, PeerState::alive}, {&empty, PeerState::alive}};
    EXPECT_FALSE(consensus::find_replacement(held, seen, {}));
    auto found = consensus::find_replacement(held, seen, {{NodeId{2}, "b:1", "b"}});
    ASSERT_TRUE(found);
    EXPECT_EQ(*found, (consensus::NodeReplacement{NodeId{2}, Member{NodeId{9}, "dc1", "r1", 4}}));
    EXPECT_FALSE(consensus::find_replacement(held, seen, {{NodeId{2}, "b:1", "c"}})) << "another name";
    EXPECT_FALSE(consensus::find_replacement(held, seen, {{NodeId{3}, "b:1", "b"}})) << "no member";
    EXPECT_FALSE(consensus::find_replacement(held, seen, {{NodeId{1}, "b:1", "b"}})) << "that one is here";
    empty.rack = "r2";
    EXPECT_FALSE(consensus::find_replacement(held, seen, {{NodeId{2}, "b:1", "b"}})) << "it stands elsewhere now";
}

TEST(NodeReplacement, ANodeThatOnlyOthersSpeakOfReplacesNone) {
    ledger::Agreed held;
    held.ring.members = {Member{NodeId{1}, "dc1", "r1", 1}, Member{NodeId{2}, "dc1", "r1", 4}};
    wire::RosterEntry own, invented;
    own.node = NodeId{1};
    own.name = "a";
    own.epoch.value = 5;
    invented.node = NodeId{9};
    invented.name = "b";
    invented.datacentre = "dc1";
    invented.rack = "r1";
    std::vector<consensus::PeerView> seen{{&own, PeerState::alive}, {&invented, PeerState::alive, true}};
    EXPECT_FALSE(consensus::find_replacement(held, seen, {{NodeId{2}, "b:1", "b"}}));
    seen.back().is_hearsay = false;
    EXPECT_TRUE(consensus::find_replacement(held, seen, {{NodeId{2}, "b:1", "b"}}));
}

}  // namespace
}  // namespace ashlar::test
