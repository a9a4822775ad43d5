// TLS on one connection: received bytes in, plain bytes out, and the reverse.
//
// It has no socket, clock or thread. shake() may take a millisecond, so it runs on the thread for handshakes
// (handshakes.h); until it has ended nobody else may touch the session. Memory is bounded: a client can make it keep a
// handshake of 64 KiB, later one record. A certificate that the other side shows is judged, never refused: whoever
// serves the connection can then say why, which an alert of TLS cannot.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "ashlar/types.h"
#include "host/security/tls_keys.h"

namespace ashlar::host {

/// What the other side of a connection has proven.
struct ProvenPeer {
    Certificate certificate;
    std::string why_not;               ///< why its certificate proves nothing; empty: it does
    WallTime ended{0};                 ///< when it ended, if that is its only fault
    std::vector<Certificate> chain{};  ///< the CAs above it (signing_cas)
    WallTime expires{0};               ///< when the first certificate of the verified chain does
    std::string first_to_expire{};     ///< the name of that certificate
    bool is_proven() const { return why_not.empty(); }
};

class TlsSession {
public:
    enum class Shake : std::uint8_t { more, done, failed };
    struct Plain {
        std::size_t bytes = 0;
        bool ended = false;   ///< the other side sends no more
        bool failed = false;  ///< the connection cannot go on: why()
    };

    enum class Side : std::uint8_t { accepts, connects };
    /// The side that connects begins the handshake, with shake({}, out).
    explicit TlsSession(std::shared_ptr<const TlsKeys> keys, Side side = Side::accepts);
    ~TlsSession();
    TlsSession(const TlsSession&) = delete;
    TlsSession& operator=(const TlsSession&) = delete;

    /// Goes on with the handshake and appends what is to be sent, also after a failure.
    Shake shake(View received, Bytes& out);
    /// What read() can give beyond the bytes it takes: the rest of a record, and what came with the end of the
    /// handshake.
    static constexpr std::size_t more_room = 64 * 1024;
    /// Decrypts. `into` is larger than `received` by `more_room`. Call it once after the handshake, also without bytes.
    Plain read(View received, std::span<char> into);
    /// Appends records with all of `plain`. False: why().
    bool write(View plain, Bytes& out);
    /// Appends the notice that nothing more is sent.
    void end(Bytes& out);

    const std::string& why() const { return why_; }
    /// After the handshake.
    const ProvenPeer& peer() const { return peer_; }
    /// Whether the authorities of these keys, which may be newer than the session's, have issued the other side's
    /// certificate. Takes a tenth of a millisecond. Like peer() it may be called while another thread reads and writes.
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
    std::unique_ptr<Shown> shown_;  ///< nullptr: no certificate was shown
    Bytes held_;                    ///< came with the end of the handshake
    std::size_t unproductive_ = 0;  ///< bytes received since there was plain text
    std::string why_;
    ProvenPeer peer_;
};

}  // namespace ashlar::host
