// Tests that with TLS a node can send messages only under the name in its certificate. All other cluster tests show
// that honest nodes are not hindered, because their messages carry the certificate's name too.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

/// Sends a write in the name of node `as`, on a connection whose certificate names `proven`.
void write_as(TestCluster& cluster, std::uint32_t to, std::uint32_t as, View proven, View key) {
    TestNode& writer = cluster.at(as);
    Change change;
    change.value = "written";
    change.dot = Dot{Actor{NodeId{as}, 1, 0}, 1};
    const Bytes entry = *writer.resolver->update({}, change);
    const EntryKey place{writer.partitioner.token(key), TableId{1}, key};
    const wire::Message ask = wire::WriteRequest{wire::Ref{1}, Epoch{1}, place, entry, Sync::always, {}, seconds(5)};
    const wire::Sender sender{NodeId{as}, writer.ledger->state().life()};
    cluster.at(to).step(port::Heard{sender, port::Channel::link, &ask, proven});
    cluster.run(milliseconds(100));
}

TEST(PeerAuthentication, AMembersMessagesAreRejectedIfSentWithAnotherNodesCertificate) {
    TestCluster cluster(3);
    cluster.run(seconds(3));  // The nodes learn each other's names.
    const std::string second = cluster.at(2).name(), third = cluster.at(3).name();
    write_as(cluster, 1, 2, third, "false");
    EXPECT_EQ(held(cluster, 1, "false"), "(none)");
    write_as(cluster, 1, 2, second, "true");
    EXPECT_EQ(held(cluster, 1, "true"), "written");
    write_as(cluster, 1, 2, {}, "plain");
    EXPECT_EQ(held(cluster, 1, "plain"), "written") << "without TLS nothing is proven";
}

TEST(PeerAuthentication, GossipDoesNotRenameAMember) {
    TestCluster cluster(3);
    cluster.run(seconds(3));
    const std::string second = cluster.at(2).name(), third = cluster.at(3).name();
    const wire::Sender sender{NodeId{2}, cluster.at(2).ledger->state().life()};
    wire::RosterEntry lie;
    lie.node = NodeId{2};
    lie.incarnation = cluster.at(2).ledger->state().life();
    lie.name = third;
    ++lie.incarnation;
    const wire::Message message = wire::GossipDelta{{lie}, {}};
    cluster.at(1).step(port::Heard{sender, port::Channel::background, &message, third});
    write_as(cluster, 1, 2, third, "false");
    EXPECT_EQ(held(cluster, 1, "false"), "(none)");
    write_as(cluster, 1, 2, second, "true");
    EXPECT_EQ(held(cluster, 1, "true"), "written");
}

}  // namespace
}  // namespace ashlar::test
