// The TLS state of one connection. It decrypts received bytes and encrypts bytes to be sent.
//
// A session has no socket, clock or thread. shake() may take a millisecond, so it runs on the handshake thread (see
// handshakes.h), and no other thread may use the session meanwhile. Memory is bounded: a client can make the session
// buffer a handshake of 64 KiB, and later one record. An invalid peer certificate does not fail the handshake. The
// fault is recorded instead, so that the server can send an explanation, which a TLS alert cannot carry.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "ashlar/types.h"
#include "host/security/tls_keys.h"

namespace ashlar::host {

/// The result of verifying the peer's certificate.
struct ProvenPeer {
    Certificate certificate;
    std::string why_not;               ///< Why the certificate was not accepted. Empty if it is valid.
    WallTime ended{0};                 ///< The expiry time, if expiry is the certificate's only fault.
    std::vector<Certificate> chain{};  ///< The CAs above the certificate (see signing_cas).
    WallTime expires{0};               ///< The earliest expiry time in the verified chain.
    std::string first_to_expire{};     ///< The name of the certificate that expires then.
    bool is_proven() const { return why_not.empty(); }
};

class TlsSession {
public:
    enum class Shake : std::uint8_t { more, done, failed };
    struct Plain {
        std::size_t bytes = 0;
        bool ended = false;   ///< The peer has closed its side of the session.
        bool failed = false;  ///< The session has failed, and why() gives the reason.
    };

    /// `accepts_anybody` does not ask the client for a certificate, so that a browser does not ask its user for one.
    enum class Side : std::uint8_t { accepts, accepts_anybody, connects };
    /// The side that connects begins the handshake, with shake({}, out).
    explicit TlsSession(std::shared_ptr<const TlsKeys> keys, Side side = Side::accepts);
    ~TlsSession();
    TlsSession(const TlsSession&) = delete;
    TlsSession& operator=(const TlsSession&) = delete;

    /// Continues the handshake and appends the bytes to be sent to `out`. Send them even if the handshake failed.
    Shake shake(View received, Bytes& out);
    /// The extra space that read() needs in its output buffer. The output can exceed the input because the session may
    /// still hold part of an earlier record, or bytes that arrived with the end of the handshake.
    static constexpr std::size_t more_room = 64 * 1024;
    /// Decrypts `received` into `into`, which must be larger by `more_room`. Call it once after the handshake even if
    /// no new bytes have arrived.
    Plain read(View received, std::span<char> into);
    /// Encrypts all of `plain` and appends the records to `out`. If it returns false, why() gives the reason.
    bool write(View plain, Bytes& out);
    /// Appends the close_notify alert to `out`.
    void end(Bytes& out);

    const std::string& why() const { return why_; }
    /// Valid once the handshake has completed.
    const ProvenPeer& peer() const { return peer_; }
    /// Whether a CA trusted by `keys`, which may be newer than the session's, issued the peer's certificate. The check
    /// takes about 0.1 ms. Like peer(), it may be called while another thread reads and writes.
    bool is_issued_by(const TlsKeys& keys) const;

private:
    struct Pipe;
    struct Shown;
    void fail(const char* what);
    void judge_peer();
    Plain next(std::span<char> into);

    std::shared_ptr<const TlsKeys> keys_;
    std::unique_ptr<SSL, OpensslFree<SSL_free>> session_;
    std::unique_ptr<Pipe> pipe_;
    std::unique_ptr<Shown> shown_;  ///< Null if the peer presented no certificate.
    Bytes held_;                    ///< Bytes that arrived together with the end of the handshake.
    std::size_t unproductive_ = 0;  ///< Bytes received since the last application data.
    std::string why_;
    ProvenPeer peer_;
};

}  // namespace ashlar::host
