// Tests a TLS session against OpenSSL's own client: fragmented input, valid and invalid certificates, and floods of
// records without data.
#include "host/security/tls_session.h"

#include <gtest/gtest.h>

#include "host/security/node_proof.h"
#include "tls_client.h"

namespace ashlar::host {
namespace {

using test::Identity;
using test::Role;
using test::TlsClient;

class TlsSessionTest : public ::testing::Test {
protected:
    /// Runs the handshake between client and session, feeding the session `piece` bytes at a time.
    TlsSession::Shake shake(TlsClient& client, TlsSession& session, std::size_t piece = SIZE_MAX) {
        Bytes to_session = client.shake();
        for (;;) {
            Bytes answer;
            auto step = TlsSession::Shake::more;
            while (!to_session.empty() && step == TlsSession::Shake::more) {
                step = session.shake(View(to_session).substr(0, piece), answer);
                to_session.erase(0, piece);
            }
            if (step != TlsSession::Shake::more) {
                client.read(answer);
                return step;
            }
            to_session = client.shake(answer);
            if (to_session.empty()) return step;
        }
    }
    Bytes read(TlsSession& session, View received) {
        const TlsSession::Plain plain = session.read(received, room_);
        EXPECT_FALSE(plain.failed) << session.why();
        is_ended_ = plain.ended;
        return room_.substr(0, plain.bytes);
    }
    ProvenPeer judged(const Identity* shown, int version = 0) {
        TlsClient client(shown, version);
        TlsSession session(keys_);
        EXPECT_EQ(shake(client, session), TlsSession::Shake::done) << session.why();
        EXPECT_TRUE(client.is_done());
        EXPECT_EQ(session.peer().is_proven(), session.peer().why_not.empty());
        return session.peer();
    }
    /// Returns why the session does not accept the client's certificate, or an empty string if it does.
    std::string fault_of(const Identity* shown, int version = 0) { return judged(shown, version).why_not; }

    Identity authority_ = test::make_identity(Role::authority, "ours", nullptr);
    Identity node_ = test::make_identity(Role::node, "node1", &authority_);
    Identity shop_ = test::make_identity(Role::client, "shop", &authority_);
    std::shared_ptr<const TlsKeys> keys_ = *TlsKeys::from_bundle(test::bundle_of(node_, authority_));
    Bytes room_ = Bytes((1 << 20) + TlsSession::more_room, '\0');
    bool is_ended_ = false;
};

TEST_F(TlsSessionTest, DataRoundTripsHoweverTheInputIsFragmented) {
    for (const std::size_t piece : {std::size_t{1}, std::size_t{7}, std::size_t{1000}, SIZE_MAX}) {
        TlsClient client(&shop_);
        TlsSession session(keys_);
        ASSERT_EQ(shake(client, session, piece), TlsSession::Shake::done) << session.why();
        for (const std::size_t size : {1, 1000, 16'384, 16'385, 200'000}) {
            const Bytes plain(size, 'p');
            const Bytes records = client.write(plain);
            Bytes got;
            for (std::size_t at = 0; at < records.size(); at += std::min(piece, records.size() - at))
                got += read(session, View(records).substr(at, piece));
            EXPECT_EQ(got, plain);
            Bytes reply;
            ASSERT_TRUE(session.write(plain, reply));
            EXPECT_EQ(client.read(reply), plain);
        }
    }
}

TEST_F(TlsSessionTest, DataThatArrivesWithTheEndOfTheHandshakeIsNotLost) {
    TlsClient client(&shop_);
    SSL_set1_groups_list(client.session(), "X25519");  // Avoid a HelloRetryRequest, whatever the machine's default is.
    TlsSession session(keys_);
    Bytes answer;
    ASSERT_EQ(session.shake(client.shake(), answer), TlsSession::Shake::more);
    Bytes last = client.shake(answer);
    last += client.write("first");
    last += client.write(Bytes(10'000, 's'));
    ASSERT_EQ(session.shake(last, answer), TlsSession::Shake::done);
    EXPECT_EQ(read(session, {}), "first" + Bytes(10'000, 's'));
    EXPECT_EQ(read(session, client.write("next")), "next");
}

TEST_F(TlsSessionTest, AnInvalidCertificateIsReportedWithoutFailingTheHandshake) {
    const Identity others = test::make_identity(Role::authority, "theirs", nullptr);
    const Identity foreign = test::make_identity(Role::client, "visitor", &others);
    const Identity late = test::make_identity(Role::client, "late", &authority_, -1);
    const Identity alone = test::make_identity(Role::client, "alone", nullptr);
    for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
        EXPECT_EQ(fault_of(&shop_, version), "");
        EXPECT_EQ(fault_of(&node_, version), "");
        EXPECT_EQ(fault_of(nullptr, version), "no certificate was presented");
        EXPECT_TRUE(fault_of(&late, version).starts_with("the certificate 'late' expired on ")) << fault_of(&late);
        EXPECT_EQ(fault_of(&foreign, version), "the certificate 'visitor' was issued by an unknown CA ('theirs')");
        EXPECT_EQ(fault_of(&alone, version), "the certificate 'alone' is self-signed");
    }
}

TEST_F(TlsSessionTest, AnExpiredNodeCertificateIsAcceptedForAGracePeriod) {
    const Identity late = test::make_identity(Role::node, "late", &authority_, -1);
    const ProvenPeer peer = judged(&late);
    ASSERT_NE(peer.ended.us, 0);
    const auto name_at = [&](const ProvenPeer& of, WallTime now) {
        const auto name = proven_node(of, keys_->own(), now);
        return name ? *name : name.error().detail;
    };
    EXPECT_EQ(name_at(peer, peer.ended), "late");
    EXPECT_EQ(name_at(peer, peer.ended + accepted_late + seconds(-1)), "late");
    EXPECT_NE(name_at(peer, peer.ended + accepted_late).find("'late' expired on"), std::string::npos);

    const Identity client = test::make_identity(Role::client, "late", &authority_, -1);
    EXPECT_NE(name_at(judged(&client), peer.ended).find("not for a node"), std::string::npos);
    const Identity others = test::make_identity(Role::authority, "theirs", nullptr);
    const Identity foreign = test::make_identity(Role::node, "late", &others, -1);
    EXPECT_EQ(judged(&foreign).ended.us, 0) << "its date is not its only fault";
    EXPECT_NE(name_at(judged(&foreign), peer.ended).find("an unknown CA"), std::string::npos);
}

TEST_F(TlsSessionTest, TheNodesOwnCertificateIsAcceptedEvenIfExpired) {
    const Identity own = test::make_identity(Role::node, "late", &authority_, -1);
    EXPECT_NE(fault_of(&own), "");
    keys_ = *TlsKeys::from_bundle(test::bundle_of(own, authority_));
    EXPECT_EQ(fault_of(&own), "");
    const Identity another = test::make_identity(Role::node, "late", &authority_, -1);
    EXPECT_NE(fault_of(&another), "") << "of the same name";
}

TEST_F(TlsSessionTest, DetectsThatThePeersCaIsNoLongerTrusted) {
    const Identity next = test::make_identity(Role::authority, "next", nullptr);
    const Identity renewed = test::make_identity(Role::node, "node1", &next);
    TlsClient client(&shop_);
    TlsSession session(keys_);
    ASSERT_EQ(shake(client, session), TlsSession::Shake::done) << session.why();
    EXPECT_TRUE(session.is_issued_by(*keys_));
    EXPECT_TRUE(
        session.is_issued_by(**TlsKeys::from_bundle(test::bundle_of(renewed, next) + authority_.certificate_text())));
    EXPECT_FALSE(session.is_issued_by(**TlsKeys::from_bundle(test::bundle_of(renewed, next))));
}

TEST_F(TlsSessionTest, CloseNotifyWorksInBothDirections) {
    TlsClient client(&shop_);
    TlsSession session(keys_);
    ASSERT_EQ(shake(client, session), TlsSession::Shake::done);
    const Bytes last = client.write("last");
    SSL_shutdown(client.session());
    EXPECT_EQ(read(session, last + client.sent()), "last");
    EXPECT_TRUE(is_ended_);
    Bytes notice;
    session.end(notice);
    client.read(notice);
    EXPECT_EQ(SSL_get_shutdown(client.session()) & SSL_RECEIVED_SHUTDOWN, SSL_RECEIVED_SHUTDOWN);
}

TEST_F(TlsSessionTest, GarbageFailsWithAReason) {
    for (const View noise : {View("\x16\x03\x01\x00\x05hello", 10), View("GET / HTTP/1.1\r\n\r\n")}) {
        TlsSession session(keys_);
        Bytes answer;
        EXPECT_EQ(session.shake(noise, answer), TlsSession::Shake::failed);
        EXPECT_NE(session.why().find("handshake failed"), std::string::npos) << session.why();
    }
    TlsClient client(&shop_);
    TlsSession session(keys_);
    ASSERT_EQ(shake(client, session), TlsSession::Shake::done);
    Bytes spoilt = client.write("spoilt");
    spoilt.back() ^= 1;
    EXPECT_TRUE(session.read(spoilt, room_).failed);
    EXPECT_NE(session.why(), "");
}

TEST_F(TlsSessionTest, AHandshakeThatExceeds64KiBFails) {
    TlsSession session(keys_);
    // Send full records of a ClientHello that announces the maximum length.
    const Bytes record = Bytes("\x16\x03\x01\x40\x00", 5) + Bytes("\x01\x01\xff\xff", 4) + Bytes(16'380, 'x');
    Bytes answer;
    std::size_t taken = 0;
    while (session.shake(record, answer) == TlsSession::Shake::more) ASSERT_LE(taken += record.size(), 64u * 1024);
}

TEST_F(TlsSessionTest, AFloodOfRecordsWithoutApplicationDataFailsTheSession) {
    TlsClient client(&shop_);
    TlsSession session(keys_);
    ASSERT_EQ(shake(client, session), TlsSession::Shake::done);
    std::size_t taken = 0;
    for (;;) {
        SSL_key_update(client.session(), SSL_KEY_UPDATE_NOT_REQUESTED);
        const Bytes update = client.shake();
        ASSERT_NE(update, "");
        if (session.read(update, room_).failed) break;
        ASSERT_LE(taken += update.size(), 64u * 1024);
    }
}

TEST_F(TlsSessionTest, RenegotiationIsRefused) {
    TlsClient client(&shop_, TLS1_2_VERSION);
    TlsSession session(keys_);
    ASSERT_EQ(shake(client, session), TlsSession::Shake::done);
    SSL_renegotiate(client.session());
    const TlsSession::Plain plain = session.read(client.shake(), room_);
    EXPECT_EQ(plain.bytes, 0u);
    Bytes answer;
    (void)session.write("x", answer);
    client.shake(answer);
    EXPECT_FALSE(client.is_done()) << "the client waits for a handshake that never comes";
}

}  // namespace
}  // namespace ashlar::host
