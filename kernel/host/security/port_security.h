// Enforces `security.mode` on the client, admin and monitoring ports, and tracks the certificates of connected peers.
//
// On every port, the first byte of a connection distinguishes TLS from plaintext. In mode `off` the node does not wait
// for that byte. Use these classes only on the event loop.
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
#include "port/request.h"
#include "port/user.h"

namespace ashlar::host {

enum class SecurityMode : std::uint8_t {
    off,       ///< Only plaintext is accepted.
    both,      ///< The client chooses between TLS and plaintext.
    required,  ///< TLS with a certificate from a trusted CA is required.
};

/// Parses a value of `security.mode`.
SecurityMode security_mode_of(View text);
const char* name_of(SecurityMode mode);

enum class FirstByte : std::uint8_t {
    none,
    tls,
    plain,
    ended,  ///< The connection closed before its first byte, as port probes do.
};
/// Classifies a connection by its first byte, without consuming the byte.
FirstByte first_byte(int socket);
/// Whether `received` looks like the start of a TLS handshake.
bool begins_tls(View received);
/// A TLS protocol_version alert. It is sent to a client that tries TLS while TLS is off, and that would otherwise only
/// see the connection close.
inline constexpr View no_tls_alert{"\x15\x03\x01\x00\x02\x02\x46", 7};

/// Sends the TLS close_notify alert without blocking.
void send_close_notify(TlsSession& session, int socket);

/// The numbers of open connections on the client, admin and monitoring ports.
struct OpenConnections {
    std::size_t plain = 0;  ///< Includes connections whose protocol is not known yet.
    std::size_t tls = 0;
};

class PortSecurity {
public:
    PortSecurity(Reactor& reactor, Log& log) : reactor_(reactor), log_(log), handshakes_(reactor) {}

    /// Sets the mode and the credentials for new connections. `keys` may be null in mode `off`.
    void use(SecurityMode mode, std::shared_ptr<const TlsKeys> keys, RenewalAdvice advice = {});
    SecurityMode mode() const { return mode_; }
    /// The node's credentials. They are null only if the mode has been `off` since the node started.
    const std::shared_ptr<const TlsKeys>& keys() const { return keys_; }
    Handshakes& handshakes() { return handshakes_; }
    const OpenConnections& open() const { return open_; }
    /// Returns advice for the operator if this node's certificate has expired or will expire soon.
    CertificateNote certificate_note(WallTime now) const;

    static constexpr View no_tls = "the peer uses TLS, but security.mode is off on this node";
    /// The error for a client that connects without TLS.
    static Error tls_only();
    /// The error for a client whose certificate is missing or invalid.
    Error without_proof(const ProvenPeer& peer) const;
    /// Returns the reason to reject a client that was authenticated earlier, or nothing if its certificate is still
    /// valid. A certificate of its chain may have been revoked or have expired, or the node may no longer trust its CA.
    port::Objection revoked(const TlsSession& session);
    /// Like revoked(), but for another node, whose certificate is still accepted for `accepted_late` after it expires.
    std::optional<Error> revoked_node(const TlsSession& session);
    /// Returns true if the grace period of a connected node's expired certificate may have ended since the last call.
    /// The caller must then check every connection to another node with revoked_node().
    bool poll_node_expiry();
    /// Returns the current identity of the peer. A peer whose certificate has expired or is no longer trusted is
    /// anonymous, as it would be on a new connection.
    port::User user_of(const TlsSession& session, const boost::asio::ip::address& from);
    /// Returns the identifiers by which a certificate and the CAs of its chain can be revoked.
    kit::CertificateId id_of(const Certificate& certificate, const std::vector<Certificate>& chain) const;
    /// The certificate that each other node last presented, by node name. nodes_changed() counts the changes to this
    /// map.
    const std::map<std::string, kit::CertificateId>& nodes() const { return nodes_; }
    std::uint32_t nodes_changed() const { return nodes_changed_; }
    /// Returns the number of times that new credentials have removed a trusted CA.
    std::uint32_t authorities_removed() const { return authorities_removed_; }
    /// Replaces the list of revocations. Returns false if the list has not changed.
    bool use_revocations(kit::Revocations revocations);
    /// Returns the number of times that the list of revocations has changed.
    std::uint32_t revocations_changed() const { return revocations_changed_; }
    /// Sets a callback that is called for every client that authenticates from now on.
    void on_user(std::function<void(const port::User&)> connected) { connected_ = std::move(connected); }
    /// Logs a warning about a connection, at most once a minute for each address.
    void log_connection_warning(const boost::asio::ip::address& address, View port, View what);
    /// Authenticates a peer as a node (see proven_node) and returns its name. Logs a warning if its certificate has
    /// expired but is still accepted.
    Result<std::string> node_of(const ProvenPeer& peer);
    /// Whether the node has authenticated with TLS in the last ten minutes.
    bool has_proven(const std::string& node) const;

    // Counts a new connection on the client, admin or monitoring port.
    void accepted() { ++open_.plain; }
    /// Records a completed handshake and returns the client's identity. If the client's certificate expires soon, a
    /// warning is logged once a day.
    port::User encrypted(const ProvenPeer& peer, const boost::asio::ip::address& from);
    /// Counts a closed connection. `peer` is null if the connection was not encrypted.
    void closed(const ProvenPeer* peer);
    struct Client {
        Certificate certificate;
        std::size_t open = 0;  ///< The number of open connections.
        Instant seen{0};       ///< When a connection was last opened or closed.
    };
    /// Returns one entry for each certificate that clients have used, limited to the most recent `clients_most`.
    std::vector<Client> clients() const;
    static constexpr std::size_t clients_most = 1024;

private:
    using NextWarnings = std::map<std::string, Instant>;
    void remember(const Certificate& client);
    port::User user_of(const ProvenPeer& peer, const boost::asio::ip::address& from) const;
    /// Returns an error if a certificate of the peer's chain has been revoked.
    std::optional<Error> listed(const ProvenPeer& peer) const;
    /// Returns an error if the peer's chain expired more than `grace` ago, or no longer leads to a trusted CA.
    std::optional<Error> lapsed(const TlsSession& session, Duration grace);
    void watch_node_expiry(const ProvenPeer& peer);
    /// Limits the rate of log messages. Returns true at most once per `pause` for each `name`.
    bool is_due(NextWarnings& next_warnings, const std::string& name, Duration pause) const;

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
    NextWarnings next_address_warning_;      ///< When the next warning may be logged, by address.
    NextWarnings next_expiry_warning_;       ///< When the next expiry warning may be logged, by certificate name.
    std::map<std::string, Instant> proven_;  ///< When each node last authenticated.
    std::map<std::string, Client> clients_;  ///< Indexed by certificate digest.
    /// Caches, by certificate digest, whether keys_ trusts the certificate's CA.
    std::map<std::string, bool> accepted_;
};

}  // namespace ashlar::host
