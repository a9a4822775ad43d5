// What the ports for clients, operators and monitoring ask of those who connect: `security.mode`.
//
// The first byte tells TLS from plain text on every port. In mode `off` nobody looks for it. Loop only.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/result.h"
#include "host/security/handshakes.h"
#include "host/security/renewal.h"
#include "port/user.h"

namespace ashlar::host {

enum class SecurityMode : std::uint8_t {
    off,       ///< plain only
    both,      ///< who connects chooses
    required,  ///< TLS with a certificate of the authority
};

/// Of a value of `security.mode`.
SecurityMode security_mode_of(View text);
const char* name_of(SecurityMode mode);

enum class FirstByte : std::uint8_t {
    none,
    tls,
    plain,
    ended,  ///< the connection did so before its first byte, as probes of a port do
};
/// Leaves the byte in the socket.
FirstByte first_byte(int socket);
/// The first bytes are those of a TLS handshake.
bool begins_tls(View received);
/// Says "no version of TLS is spoken here", for a client that would otherwise only see the connection end.
inline constexpr View no_tls_alert{"\x15\x03\x01\x00\x02\x02\x46", 7};

/// Tells the client that nothing more is sent.
void say_end(TlsSession& session, int socket);

/// Of connections on the ports for clients, operators and monitoring.
struct OpenConnections {
    std::size_t plain = 0;  ///< or not known yet
    std::size_t tls = 0;
};

class PortSecurity {
public:
    PortSecurity(Reactor& reactor, Log& log) : reactor_(reactor), log_(log), handshakes_(reactor) {}

    /// For new connections. `keys`: may be empty in mode `off`.
    void use(SecurityMode mode, std::shared_ptr<const TlsKeys> keys, RenewalAdvice advice = {});
    SecurityMode mode() const { return mode_; }
    /// Empty only if the mode was `off` from the start.
    const std::shared_ptr<const TlsKeys>& keys() const { return keys_; }
    Handshakes& handshakes() { return handshakes_; }
    const OpenConnections& open() const { return open_; }
    /// What an operator is to do about the certificate of this node.
    CertificateNote certificate_note(WallTime now) const;

    static constexpr View no_tls = "the peer uses TLS, but security.mode is off on this node";
    /// Why somebody without TLS is not served.
    static Error tls_only();
    /// Why somebody with this certificate is not served.
    Error without_proof(const ProvenPeer& peer) const;
    /// Why somebody who had proven who it is is not served any more: a certificate of the chain was revoked or has
    /// expired, or the node was given other authorities. Nothing: it is.
    std::optional<Error> revoked(const TlsSession& session);
    /// The same of another node, whose certificate may have ended a few days ago.
    std::optional<Error> revoked_node(const TlsSession& session);
    /// Whether a connection of another node may have outlived its certificate since the last call. The caller then asks
    /// revoked_node() about all of them.
    bool take_node_expiry();
    /// Who the other side is now. Once its certificate proves nothing any more it has no name, like a new connection.
    port::User user_of(const TlsSession& session, const boost::asio::ip::address& from);
    /// By what a certificate with this chain can be revoked.
    kit::CertificateId id_of(const Certificate& certificate, const std::vector<Certificate>& chain) const;
    /// By name, the certificate that each other node has shown last; and how often that has changed.
    const std::map<std::string, kit::CertificateId>& nodes() const { return nodes_; }
    std::uint32_t nodes_changed() const { return nodes_changed_; }
    /// How often the node has stopped trusting an authority.
    std::uint32_t authorities_removed() const { return authorities_removed_; }
    /// False: they are the same as before.
    bool use_revocations(kit::Revocations revocations);
    /// How often they were others.
    std::uint32_t revocations_changed() const { return revocations_changed_; }
    /// `connected` hears of each user that proves a name from now on.
    void on_user(std::function<void(const port::User&)> connected) { connected_ = std::move(connected); }
    /// Logs what became of a connection, at most once a minute for each address.
    void tell(const boost::asio::ip::address& address, View port, View what);
    /// The name of the node at the other end (proven_node). Logs a certificate that has ended.
    Result<std::string> node_of(const ProvenPeer& peer);
    /// It has connected with TLS in the last ten minutes.
    bool has_proven(const std::string& node) const;

    // Of each connection of a client, an operator or monitoring.
    void accepted() { ++open_.plain; }
    /// Remembers the client, and logs once a day that its certificate ends soon. Gives who it is.
    port::User encrypted(const ProvenPeer& peer, const boost::asio::ip::address& from);
    /// `peer`: nullptr if it was not encrypted.
    void closed(const ProvenPeer* peer);
    struct Client {
        Certificate certificate;
        std::size_t open = 0;  ///< connections
        Instant seen{0};       ///< when the last one began or ended
    };
    /// One for each certificate by which clients have connected, at most clients_most: the last ones.
    std::vector<Client> clients() const;
    static constexpr std::size_t clients_most = 1024;

private:
    using Told = std::map<std::string, Instant>;
    void remember(const Certificate& client);
    port::User user_of(const ProvenPeer& peer, const boost::asio::ip::address& from) const;
    /// Nothing: no certificate of the chain is in the revocations.
    std::optional<Error> listed(const ProvenPeer& peer) const;
    /// Nothing: the chain has not been expired for longer than `grace`, and still leads to a trusted authority.
    std::optional<Error> lapsed(const TlsSession& session, Duration grace);
    void watch_node_expiry(const ProvenPeer& peer);
    /// Whether the log may name it again.
    bool is_due(Told& told, const std::string& name, Duration pause) const;

    Reactor& reactor_;
    Log& log_;
    Handshakes handshakes_;
    SecurityMode mode_ = SecurityMode::off;
    std::shared_ptr<const TlsKeys> keys_;
    RenewalAdvice advice_;
    OpenConnections open_;
    kit::Revocations revocations_;
    std::uint32_t revocations_changed_ = 0;
    std::uint32_t authorities_removed_ = 0;
    std::map<std::string, kit::CertificateId> nodes_;
    std::uint32_t nodes_changed_ = 0;
    std::optional<WallTime> next_node_expiry_;
    std::function<void(const port::User&)> connected_;
    Told told_;                              ///< by address: when it may be named again
    Told told_ending_;                       ///< the same of certificates, by name
    std::map<std::string, Instant> proven_;  ///< nodes by name: when they last did
    std::map<std::string, Client> clients_;  ///< by the digest of its certificate
    std::map<std::string, bool> accepted_;   ///< the same: whether keys_ has its authority, if that was asked
};

}  // namespace ashlar::host
