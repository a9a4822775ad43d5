#include "connection/tls_socket.h"

#include <cerrno>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "connection/endpoint.h"
#include "kit/joined.h"
#include "output/byte_text.h"

namespace ashlar::cli {
namespace {

using apache::thrift::transport::TTransportException;

/// The node must be the one that was called.
bool expect(SSL* ssl, const std::string& host) {
    if (is_address(host)) return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host.c_str()) == 1;
    // What SSL_set_tlsext_host_name is short for; that has a cast which our warnings refuse.
    std::string name = host;
    return SSL_set1_host(ssl, host.c_str()) == 1 &&
           SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data()) == 1;
}

/// As `ashlar cert` names its authorities.
bool is_of_ashlar_keys(const host::Certificate& one) {
    return one.issuer.starts_with("authority ");
}

/// A sentence about the node's certificate, or about the one on its path that is wrong.
std::string flaw_of(long verdict, const NodeFlaw& flaw, const std::string& host) {
    const host::Certificate& it = flaw.certificate;
    const std::string renewal = "ashlar cert node " + quoted_word(it.name) + " --renew";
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
    return "its certificate was issued by '" + it.issuer + "', which is not a trusted CA in --tls-dir (" +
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

/// Whether what failed was the other side's first answer, which is no TLS.
bool is_plain(unsigned long error) {
    const int reason = ERR_GET_REASON(error);
    return ERR_GET_LIB(error) == ERR_LIB_SSL &&
           (reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_PACKET_LENGTH_TOO_LONG ||
            reason == SSL_R_TLSV1_ALERT_PROTOCOL_VERSION || reason == SSL_R_UNEXPECTED_MESSAGE);
}

}  // namespace

TlsSocket::TlsSocket(std::shared_ptr<apache::thrift::transport::TSocket> socket, std::shared_ptr<const TlsKeys> keys)
    : TVirtualTransport(socket->getConfiguration()), socket_(std::move(socket)), keys_(std::move(keys)) {}

void TlsSocket::open() {
    socket_->open();
    ERR_clear_error();
    ssl_ = std::shared_ptr<SSL>(SSL_new(keys_->context()), SSL_free);
    const int file = static_cast<int>(socket_->getSocketFD());
    const bool any_name = keys_->is_for_own_node();
    std::string host = socket_->getHost();
    if (host.starts_with(mapped_address)) host.erase(0, mapped_address.size());
    if (!ssl_ || SSL_set_fd(ssl_.get(), file) != 1 || (!any_name && !expect(ssl_.get(), host)))
        throw TlsFailure(TTransportException::INTERNAL_ERROR, "OpenSSL rejected the host name " + socket_->getHost());
    flaw_ = {};
    SSL_set_app_data(ssl_.get(), &flaw_);
    SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER, note_flaw);
    if (const int result = SSL_connect(ssl_.get()); result != 1) fail_handshake(result);
    // The session may outlive this object.
    SSL_set_app_data(ssl_.get(), nullptr);
    if (any_name) expect_own_node();
}

void TlsSocket::expect_own_node() {
    const host::Certificate shown = host::read_certificate(*SSL_get0_peer_certificate(ssl_.get()));
    if (keys_->is_own_node(shown)) return;
    close();
    throw TlsFailure(TTransportException::NOT_OPEN, "presented the certificate of '" + shown.name +
                                                        "', which is not the node configured on this machine");
}

void TlsSocket::close() {
    if (ssl_ && SSL_is_init_finished(ssl_.get()) != 0) SSL_shutdown(ssl_.get());
    ERR_clear_error();
    ssl_.reset();
    socket_->close();
}

std::uint32_t TlsSocket::read(std::uint8_t* bytes, std::uint32_t size) {
    ERR_clear_error();
    const int got = SSL_read(ssl_.get(), bytes, static_cast<int>(std::min<std::uint32_t>(size, INT32_MAX)));
    if (got > 0) return static_cast<std::uint32_t>(got);
    if (SSL_get_error(ssl_.get(), got) == SSL_ERROR_ZERO_RETURN) return 0;
    fail(got, "reading");
}

void TlsSocket::write(const std::uint8_t* bytes, std::uint32_t size) {
    ERR_clear_error();
    while (size > 0) {
        const int sent = SSL_write(ssl_.get(), bytes, static_cast<int>(std::min<std::uint32_t>(size, INT32_MAX)));
        if (sent <= 0) fail(sent, "writing");
        bytes += sent;
        size -= static_cast<std::uint32_t>(sent);
    }
}

void TlsSocket::fail_handshake(int result) {
    const int kind = SSL_get_error(ssl_.get(), result);
    const long verdict = SSL_get_verify_result(ssl_.get());
    const unsigned long error = ERR_peek_error();
    std::string why;
    if (verdict != X509_V_OK)
        why = flaw_of(verdict, flaw_, socket_->getHost());
    else if (is_plain(error))
        why = "does not use TLS; omit --tls-dir, or enable TLS on the node (security.mode)";
    // Nodes of earlier releases end the connection.
    else if (kind == SSL_ERROR_SYSCALL || ERR_GET_REASON(error) == SSL_R_UNEXPECTED_EOF_WHILE_READING)
        why = errno == EAGAIN
                  ? "no answer"
                  : "closed the connection during the TLS handshake; if it does not use TLS, omit --tls-dir";
    else if (const char* reason = ERR_reason_error_string(error); reason != nullptr)
        why = std::string("TLS failed, ") + reason;
    const bool is_late = kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE;
    close();
    throw TlsFailure(is_late ? TTransportException::TIMED_OUT : TTransportException::NOT_OPEN, why);
}

void TlsSocket::fail(int result, const char* doing) {
    const int kind = SSL_get_error(ssl_.get(), result);
    // A socket with a time-out says "again" when that is over.
    if (kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE)
        throw TlsFailure(TTransportException::TIMED_OUT, std::string("no answer while ") + doing);
    throw TlsFailure(TTransportException::NOT_OPEN, std::string("the connection was lost while ") + doing);
}

}  // namespace ashlar::cli
