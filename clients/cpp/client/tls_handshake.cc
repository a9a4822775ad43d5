#include "client/tls_handshake.h"

#include <sys/socket.h>

#include <cerrno>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "client/fault.h"
#include "client/tls_context.h"
#include "host/security/openssl_handle.h"
#include "kit/joined.h"
#include "kit/quoted_word.h"

namespace ashlar::client {
namespace {

/// The certificate that failed verification.
struct NodeFlaw {
    host::Certificate certificate;
    std::vector<std::string> addresses;
    int depth = 0;  ///< 0 for the node's own certificate, and more for a CA in its chain
};

/// Recognises the names that `ashlar cert` gives to its CAs.
bool is_of_ashlar_keys(const host::Certificate& one) {
    return one.issuer.starts_with("authority ");
}

/// Explains what is wrong with the node's certificate or with a CA in its chain.
std::string flaw_of(long verdict, const NodeFlaw& flaw, const std::string& host, const std::string& option) {
    const host::Certificate& it = flaw.certificate;
    const std::string renewal = "ashlar cert node " + kit::quoted_word(it.name) + " --renew";
    if (verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH) {
        return "its certificate is not valid for " + host +
               (flaw.addresses.empty()
                    ? " or any other address: "
                    : ", only for " + kit::joined(flaw.addresses) + ": connect to one of those, or ") +
               (is_of_ashlar_keys(it) ? "add this address with `" + renewal + " --address " + host + "`"
                                      : "ask its CA for a certificate that includes this address");
    }
    if (verdict == X509_V_ERR_CERT_HAS_EXPIRED) {
        const std::string ended = " expired on " + host::date_text(it.ends);
        if (flaw.depth != 0) return "the certificate of its CA '" + it.name + "'" + ended;
        return "its certificate" + ended + ": " +
               (is_of_ashlar_keys(it) ? "renew it with `" + renewal + "` on the machine that has the CA"
                                      : "ask its CA for a new one");
    }
    if (verdict == X509_V_ERR_CERT_NOT_YET_VALID)
        return "its certificate is not valid yet according to this machine's clock";
    return "its certificate was issued by '" + it.issuer + "', which is not a trusted CA in " + option + " (" +
           X509_verify_cert_error_string(verdict) + ")";
}

/// Notes what is wrong with the node's certificate, since OpenSSL forgets it.
int note_flaw(int good, X509_STORE_CTX* check) {
    if (good == 1) return 1;
    const auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
    auto* flaw = static_cast<NodeFlaw*>(SSL_get_app_data(ssl));
    const X509* one = X509_STORE_CTX_get_current_cert(check);
    if (flaw == nullptr || one == nullptr) return 0;
    *flaw = {host::read_certificate(*one), host::addresses_of(*one), X509_STORE_CTX_get_error_depth(check)};
    return 0;
}

/// Whether the handshake failed because the other side does not speak TLS.
bool is_plain(unsigned long error) {
    const int reason = ERR_GET_REASON(error);
    return ERR_GET_LIB(error) == ERR_LIB_SSL &&
           (reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_PACKET_LENGTH_TOO_LONG ||
            reason == SSL_R_TLSV1_ALERT_PROTOCOL_VERSION || reason == SSL_R_UNEXPECTED_MESSAGE);
}

std::string handshake_failure(SSL* ssl, int kind, const NodeFlaw& flaw, const std::string& host,
                              const std::string& option) {
    const unsigned long error = ERR_peek_error();
    if (const long verdict = SSL_get_verify_result(ssl); verdict != X509_V_OK)
        return flaw_of(verdict, flaw, host, option);
    if (is_plain(error)) return "does not use TLS; omit " + option + ", or enable TLS on the node (security.mode)";
    // Nodes of earlier releases close the connection if they do not use TLS.
    if (kind == SSL_ERROR_SYSCALL || ERR_GET_REASON(error) == SSL_R_UNEXPECTED_EOF_WHILE_READING)
        return "closed the connection during the TLS handshake; if it does not use TLS, omit " + option;
    return "TLS failed, " + host::openssl_reason();
}

/// OpenSSL's own socket BIO writes with write(), which raises SIGPIPE in the application when the node has gone.
BIO* new_quiet_writer(int descriptor) {
    static const BIO_METHOD* const method = [] {
        BIO_METHOD* out = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket without SIGPIPE");
        BIO_meth_set_ctrl(out, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
        BIO_meth_set_write(out, [](BIO* bio, const char* bytes, int size) {
            BIO_clear_retry_flags(bio);
            const int file = static_cast<int>(reinterpret_cast<std::intptr_t>(BIO_get_data(bio)));
            const auto sent = ::send(file, bytes, static_cast<std::size_t>(size), MSG_NOSIGNAL);
            if (sent < 0 && errno == EAGAIN) BIO_set_retry_write(bio);
            return static_cast<int>(sent);
        });
        return out;
    }();
    BIO* out = BIO_new(method);
    if (out == nullptr) throw std::bad_alloc();
    BIO_set_data(out, reinterpret_cast<void*>(std::intptr_t{descriptor}));  // NOLINT: it is never dereferenced
    BIO_set_init(out, 1);
    return out;
}

}  // namespace

std::shared_ptr<SSL> tls_handshake(int descriptor, const std::string& host, const TlsKeys& keys,
                                   const std::function<void(bool)>& wait) {
    std::shared_ptr<SSL> ssl(SSL_new(keys.context()), SSL_free);
    if (!ssl || SSL_set_rfd(ssl.get(), descriptor) != 1 || (!keys.is_for_own_node() && !expect_host(ssl.get(), host)))
        throw Fault(Fault::Kind::unreachable, "OpenSSL rejected the host name " + host);
    SSL_set0_wbio(ssl.get(), new_quiet_writer(descriptor));
    NodeFlaw flaw;
    SSL_set_app_data(ssl.get(), &flaw);
    SSL_set_verify(ssl.get(), SSL_VERIFY_PEER, note_flaw);
    while (true) {
        ERR_clear_error();
        const int kind = SSL_get_error(ssl.get(), SSL_connect(ssl.get()));
        if (kind == SSL_ERROR_NONE) break;
        if (kind != SSL_ERROR_WANT_READ && kind != SSL_ERROR_WANT_WRITE)
            throw Fault(Fault::Kind::unreachable, handshake_failure(ssl.get(), kind, flaw, host, keys.option()));
        wait(kind == SSL_ERROR_WANT_WRITE);
    }
    SSL_set_app_data(ssl.get(), nullptr);
    if (!keys.is_for_own_node()) return ssl;
    const host::Certificate shown = host::read_certificate(*SSL_get0_peer_certificate(ssl.get()));
    if (keys.is_own_node(shown)) return ssl;
    throw Fault(Fault::Kind::unreachable,
                "presented the certificate of '" + shown.name + "', which is not the node configured on this machine");
}

}  // namespace ashlar::client
