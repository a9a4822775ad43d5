// Tests both transports with TLS on real sockets: which peers are accepted, and under which name.
#include <gtest/gtest.h>

#include "peer_node.h"
#include "slow_line.h"
#include "tls_client.h"

namespace ashlar::host::test {
namespace {

constexpr auto link = port::Channel::link;
constexpr auto background = port::Channel::background;

class PeerTls : public ::testing::Test {
protected:
    /// Returns the options for node `number` with a certificate for `name`.
    StationWish wish(std::uint64_t number, const std::string& name, SecurityMode mode, const Identity& authority) {
        const Identity own = make_identity(Role::node, name, &authority);
        return {.node = number, .security = mode, .keys = *TlsKeys::from_bundle(bundle_of(own, authority))};
    }
    static bool arrives(PeerNode& from, PeerNode& to, port::Channel channel) {
        return wait_for([&] {
            channel == link ? from.say(to, 7) : from.whisper(to.background_at(), 7);
            return !to.refs(from.id(), channel).empty();
        });
    }

    Identity authority_ = make_identity(Role::authority, "authority", nullptr);
};

TEST_F(PeerTls, MessagesArriveInOrderAndCarryTheNameInTheSendersCertificate) {
    PeerNode a(wish(1, "n1", SecurityMode::required, authority_));
    PeerNode b(wish(2, "n2", SecurityMode::required, authority_));
    ASSERT_TRUE(arrives(a, b, link));
    ASSERT_TRUE(arrives(a, b, background));
    // Send more than the socket buffers hold, so that the sender has to wait for the receiver.
    const Bytes entry(200'000, 'x');
    for (std::uint64_t ref = 100; ref < 140; ++ref) ASSERT_TRUE(a.say(b, ref, entry));
    ASSERT_TRUE(wait_for([&] { return b.words().back().ref == 139; }));
    std::vector<std::uint64_t> refs = b.refs(a.id(), link);
    refs.erase(refs.begin(), std::find(refs.begin(), refs.end(), 100));
    EXPECT_EQ(refs.size(), 40u);
    EXPECT_TRUE(std::is_sorted(refs.begin(), refs.end()));
    for (const PeerNode::Word& word : b.words()) EXPECT_EQ(word.proven_name, "n1");
}

TEST_F(PeerTls, ALargeMessageArrivesOverTheBackgroundTransport) {
    PeerNode a(wish(1, "n1", SecurityMode::required, authority_));
    PeerNode b(wish(2, "n2", SecurityMode::required, authority_));
    ASSERT_TRUE(arrives(a, b, background));
    const Bytes entry(1'500'000, 'y');
    wire::WriteRequest large;
    large.ref.value = 9;
    large.key.key = "key";
    large.entry = entry;
    ASSERT_TRUE(wait_for([&] {
        a.on_loop([&] { a.background().send({b.id(), b.background_at()}, large); });
        const std::vector<PeerNode::Word> words = b.words();
        return std::ranges::any_of(words, [&](const auto& word) { return word.bytes == entry.size(); });
    }));
}

TEST_F(PeerTls, NodesConnectOverALinkWithHighLatency) {
    PeerNode a(wish(1, "n1", SecurityMode::required, authority_));
    PeerNode b(wish(2, "n2", SecurityMode::required, authority_));
    const SlowLine line(b.background_at(), std::chrono::milliseconds(400));
    EXPECT_TRUE(wait_for([&] {
        a.whisper(line.address(), 7);
        return !b.refs(a.id(), background).empty();
    }));
}

TEST_F(PeerTls, APeerWithoutANodeCertificateOfTheClusterIsRefused) {
    const Identity other = make_identity(Role::authority, "another authority", nullptr);
    PeerNode b(wish(2, "n2", SecurityMode::required, authority_));
    PeerNode stranger(wish(3, "n3", SecurityMode::required, other));
    PeerNode plain({.node = 5});
    for (PeerNode* one : {&stranger, &plain}) {
        one->say(b, 1);
        one->whisper(b.background_at(), 1);
        const std::string id = std::to_string(one->id().value);
        EXPECT_TRUE(wait_for([&] { return b.figure("peer_link_refused_identity") > 0; })) << id;
        EXPECT_TRUE(wait_for([&] { return b.figure("background_refused_identity") > 0; })) << id;
    }
    EXPECT_TRUE(b.words().empty());
    EXPECT_TRUE(wait_for([&] { return b.log().says("connected without TLS"); }));
}

TEST_F(PeerTls, ANodeWhoseNameDiffersFromItsCertificateIsRefused) {
    PeerNode b(wish(2, "n2", SecurityMode::required, authority_));
    PeerNode liar(wish(3, "somebody", SecurityMode::required, authority_));
    liar.say(b, 1);
    EXPECT_TRUE(
        wait_for([&] { return b.log().says("identifies itself as 'n3' but presents the certificate of 'somebody'"); }));
    EXPECT_TRUE(b.words().empty());
}

TEST_F(PeerTls, ANodeWithOptionalTlsExchangesMessagesWithAPlaintextNode) {
    PeerNode both(wish(1, "n1", SecurityMode::both, authority_));
    PeerNode plain({.node = 2});
    for (const port::Channel channel : {link, background}) {
        EXPECT_TRUE(arrives(both, plain, channel));
        EXPECT_TRUE(arrives(plain, both, channel));
    }
    for (const PeerNode::Word& word : both.words()) EXPECT_EQ(word.proven_name, "");
}

}  // namespace
}  // namespace ashlar::host::test
