#include "host/security/tls_session.h"

#include <openssl/x509_vfy.h>

#include <algorithm>
#include <cstring>
#include <optional>

#include "host/security/openssl_handle.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// The limit on the size of a handshake, and on a run of records without application data, such as key updates.
constexpr std::size_t unproductive_most = 64 * 1024;

}  // namespace

/// Connects OpenSSL's BIO interface to the input and output buffers of the current call.
struct TlsSession::Pipe {
    View in;
    Bytes* out = nullptr;
    int refused_for = X509_V_OK;       ///< The first fault of the peer's certificate other than expiry.
    std::optional<Certificate> ended;  ///< The certificate of the peer's chain that expired first, if any.

    static int read(BIO* bio, char* into, int size) {
        View& in = of(bio).in;
        BIO_clear_retry_flags(bio);
        if (in.empty()) {
            BIO_set_retry_read(bio);
            return -1;
        }
        const std::size_t n = std::min(in.size(), static_cast<std::size_t>(size));
        std::memcpy(into, in.data(), n);
        in.remove_prefix(n);
        return static_cast<int>(n);
    }
    static int write(BIO* bio, const char* from, int size) {
        BIO_clear_retry_flags(bio);
        if (of(bio).out == nullptr) return -1;
        of(bio).out->append(from, static_cast<std::size_t>(size));
        return size;
    }
    static long control(BIO*, int what, long, void*) { return what == BIO_CTRL_FLUSH ? 1 : 0; }
    static int made(BIO* bio) {
        BIO_set_init(bio, 1);
        return 1;
    }
    static Pipe& of(BIO* bio) { return *static_cast<Pipe*>(BIO_get_data(bio)); }
    static const BIO_METHOD* method() {
        static BIO_METHOD* const one = [] {
            BIO_METHOD* out = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "ashlar");
            BIO_meth_set_read(out, read);
            BIO_meth_set_write(out, write);
            BIO_meth_set_ctrl(out, control);
            BIO_meth_set_create(out, made);
            return out;
        }();
        return one;
    }
    /// The verification callback. It records a certificate's fault and lets the handshake continue.
    static int verify(int good, X509_STORE_CTX* check) {
        if (good == 1) return 1;
        const auto* session =
            static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
        Pipe& pipe = of(SSL_get_rbio(session));
        const int fault = X509_STORE_CTX_get_error(check);
        if (fault == X509_V_ERR_CERT_HAS_EXPIRED) {
            const Certificate late = read_certificate(*X509_STORE_CTX_get_current_cert(check));
            if (!pipe.ended || late.ends < pipe.ended->ends) pipe.ended = late;
        } else if (pipe.refused_for == X509_V_OK) {
            pipe.refused_for = fault;
        }
        return 1;
    }
};

/// Holds separate references to the peer's certificates, so they can be read while another thread uses the session.
struct TlsSession::Shown {
    explicit Shown(SSL* session) : certificate(SSL_get1_peer_certificate(session)) {
        if (auto* more = SSL_get_peer_cert_chain(session)) chain = X509_chain_up_ref(more);
    }
    ~Shown() { sk_X509_pop_free(chain, X509_free); }
    Shown(const Shown&) = delete;
    Shown& operator=(const Shown&) = delete;

    std::unique_ptr<X509, OpensslFree<X509_free>> certificate;
    STACK_OF(X509) * chain = nullptr;
};

TlsSession::TlsSession(std::shared_ptr<const TlsKeys> keys, Side side)
    : keys_(std::move(keys)), session_(SSL_new(keys_->context())), pipe_(std::make_unique<Pipe>()) {
    SSL* session = session_.get();
    BIO* bio = BIO_new(Pipe::method());
    if (session == nullptr || bio == nullptr) std::abort();  // Out of memory.
    BIO_set_data(bio, pipe_.get());
    SSL_set_bio(session, bio, bio);
    SSL_set_verify(session, side == Side::accepts_anybody ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, Pipe::verify);
    side == Side::connects ? SSL_set_connect_state(session) : SSL_set_accept_state(session);
}

TlsSession::~TlsSession() = default;

void TlsSession::fail(const char* what) {
    why_ = kit::text(what, ": ", openssl_reason());
}

TlsSession::Shake TlsSession::shake(View received, Bytes& out) {
    ERR_clear_error();
    unproductive_ += received.size();
    if (unproductive_ > unproductive_most) {
        why_ = kit::text("the TLS handshake is larger than ", unproductive_most, " bytes");
        return Shake::failed;
    }
    pipe_->in = received;
    pipe_->out = &out;
    const int result = SSL_do_handshake(session_.get());
    const bool waits = result != 1 && SSL_get_error(session_.get(), result) == SSL_ERROR_WANT_READ;
    pipe_->out = nullptr;
    held_.assign(pipe_->in);
    pipe_->in = {};
    if (waits) return Shake::more;
    if (result != 1) {
        fail("the TLS handshake failed");
        return Shake::failed;
    }
    unproductive_ = 0;
    judge_peer();
    return Shake::done;
}

void TlsSession::judge_peer() {
    const X509* shown = SSL_get0_peer_certificate(session_.get());
    if (shown == nullptr) {
        peer_.why_not = "no certificate was presented";
        return;
    }
    shown_ = std::make_unique<Shown>(session_.get());
    peer_.certificate = read_certificate(*shown);
    const Certificate& it = peer_.certificate;
    const STACK_OF(X509)* verified = SSL_get0_verified_chain(session_.get());
    peer_.chain = signing_cas(verified, *keys_->context());
    const Certificate* first = &it;
    for (int i = 1; i < sk_X509_num(verified); ++i)
        if (const Certificate& ca = peer_.chain[static_cast<std::size_t>(i - 1)]; ca.ends < first->ends) first = &ca;
    peer_.expires = first->ends;
    peer_.first_to_expire = first->name;
    // The `ashlar` command and the health check on this node's machine use the node's own certificate. They are
    // accepted even if it has expired or is valid only for servers.
    const bool is_own = SSL_is_server(session_.get()) == 1 && it.digest == keys_->own().digest;
    if (is_own) return;
    const std::string named = kit::text("the certificate '", it.name, "' ");
    switch (pipe_->refused_for) {
        case X509_V_OK:
            if (!pipe_->ended) break;
            peer_.ended = pipe_->ended->ends;
            peer_.why_not = kit::text("the certificate '", pipe_->ended->name, "' expired on ", date_text(peer_.ended));
            break;
        case X509_V_ERR_CERT_NOT_YET_VALID:
            peer_.why_not = kit::text(named, "is not valid until ", date_text(it.begins), ": check the clocks");
            break;
        case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
            peer_.why_not = kit::text(named, "is self-signed");
            break;
        case X509_V_ERR_INVALID_PURPOSE:
            peer_.why_not =
                kit::text(named, SSL_is_server(session_.get()) == 1
                                     ? "cannot be used by a client (it lacks the extended key usage clientAuth)"
                                     : "cannot be used by a node (it lacks the extended key usage serverAuth)");
            break;
        case X509_V_ERR_CERT_SIGNATURE_FAILURE:
        case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
        case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
        case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
        case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
            peer_.why_not = kit::text(named, "was issued by an unknown CA ('", it.issuer, "')");
            break;
        default:
            peer_.why_not = kit::text(named, "is not valid: ", X509_verify_cert_error_string(pipe_->refused_for));
    }
}

bool TlsSession::is_issued_by(const TlsKeys& keys) const {
    if (!shown_) return false;
    if (keys.mark() == keys_->mark() && (peer_.is_proven() || peer_.ended.us != 0)) return true;
    const std::unique_ptr<X509_STORE_CTX, OpensslFree<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
    X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(keys.context()), shown_->certificate.get(), shown_->chain);
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
    const bool out = X509_verify_cert(check.get()) == 1;
    ERR_clear_error();
    return out;
}

TlsSession::Plain TlsSession::next(std::span<char> into) {
    Plain out;
    for (;;) {
        std::size_t got = 0;
        const int result = SSL_read_ex(session_.get(), into.data() + out.bytes, into.size() - out.bytes, &got);
        out.bytes += got;
        // Stop when no input is left. Calling OpenSSL again only to learn that would cost half as much as reading a
        // record.
        if (result == 1 && pipe_->in.empty() && SSL_has_pending(session_.get()) == 0) break;
        if (result == 1) continue;
        const int why = SSL_get_error(session_.get(), result);
        out.ended = why == SSL_ERROR_ZERO_RETURN;
        out.failed = !out.ended && why != SSL_ERROR_WANT_READ;
        break;
    }
    return out;
}

TlsSession::Plain TlsSession::read(View received, std::span<char> into) {
    ERR_clear_error();
    unproductive_ += received.size();
    Bytes held;
    held.swap(held_);
    if (!held.empty()) held.append(received);
    pipe_->in = held.empty() ? received : View(held);
    Plain out = next(into);
    pipe_->in = {};
    if (out.bytes != 0) unproductive_ = 0;
    if (out.failed) fail("TLS failed");
    if (unproductive_ > unproductive_most) {
        why_ = kit::text("more than ", unproductive_most, " bytes of TLS records without application data");
        out.failed = true;
    }
    return out;
}

bool TlsSession::write(View plain, Bytes& out) {
    if (plain.empty()) return true;
    ERR_clear_error();
    std::size_t written = 0;
    pipe_->out = &out;
    const int result = SSL_write_ex(session_.get(), plain.data(), plain.size(), &written);
    pipe_->out = nullptr;
    if (result == 1) return true;
    fail("TLS failed");
    return false;
}

void TlsSession::end(Bytes& out) {
    pipe_->out = &out;
    SSL_shutdown(session_.get());
    pipe_->out = nullptr;
    ERR_clear_error();
}

}  // namespace ashlar::host
