// Feeds arbitrary bytes to a TLS session, both as a handshake and as records after a handshake. The session must stay
// within its buffer, give a reason for every failure, and return exactly the plain text that a real client has sent.
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <cstdint>
#include <cstdlib>
#include <memory>

#include "host/security/tls_session.h"

using namespace ashlar;
using namespace ashlar::host;

namespace {

std::string text_of(BIO* from) {
    char* bytes = nullptr;
    const long size = BIO_get_mem_data(from, &bytes);
    std::string out(bytes, static_cast<std::size_t>(size));
    (void)BIO_reset(from);
    return out;
}

/// Makes the keys of a node with a self-signed certificate, which also serves as the CA.
std::shared_ptr<const TlsKeys> make_keys() {
    EVP_PKEY* key = EVP_EC_gen("P-256");
    X509* own = X509_new();
    X509_set_version(own, X509_VERSION_3);
    X509_NAME_add_entry_by_txt(X509_get_subject_name(own), "CN", MBSTRING_ASC,
                               reinterpret_cast<const unsigned char*>("node"), -1, -1, 0);
    X509_set_issuer_name(own, X509_get_subject_name(own));
    X509_gmtime_adj(X509_getm_notBefore(own), 0);
    X509_gmtime_adj(X509_getm_notAfter(own), 3600);
    X509_set_pubkey(own, key);
    X509_sign(own, key, EVP_sha256());
    BIO* out = BIO_new(BIO_s_mem());
    PEM_write_bio_PKCS8PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr);
    const std::string key_text = text_of(out);
    PEM_write_bio_X509(out, own);
    const std::string certificate = text_of(out);
    BIO_free(out);
    X509_free(own);
    EVP_PKEY_free(key);
    return *TlsKeys::make({key_text, certificate, certificate});
}

struct Client {
    Client() : context(SSL_CTX_new(TLS_client_method())), session(SSL_new(context)) {
        SSL_set_bio(session, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
        SSL_set_connect_state(session);
    }
    ~Client() {
        SSL_free(session);
        SSL_CTX_free(context);
    }
    void shake_with(TlsSession& other) {
        auto step = TlsSession::Shake::more;
        while (step == TlsSession::Shake::more) {
            SSL_do_handshake(session);
            Bytes answer;
            step = other.shake(text_of(SSL_get_wbio(session)), answer);
            BIO_write(SSL_get_rbio(session), answer.data(), static_cast<int>(answer.size()));
        }
        if (step != TlsSession::Shake::done) std::abort();
    }
    /// Encrypts the content into TLS records that the server's session can decrypt.
    std::string encrypted(View content) {
        if (!content.empty()) SSL_write(session, content.data(), static_cast<int>(content.size()));
        return text_of(SSL_get_wbio(session));
    }
    SSL_CTX* context;
    SSL* session;
};

void check(bool holds) {
    if (!holds) std::abort();
}

void read_all(TlsSession& session, View stream, std::size_t piece, Bytes& plain) {
    static Bytes room(256 + TlsSession::more_room, '\0');
    for (std::size_t at = 0; at < stream.size(); at += piece) {
        const TlsSession::Plain got = session.read(stream.substr(at, piece), room);
        check(got.bytes <= room.size());
        plain.append(room, 0, got.bytes);
        check(!got.failed || !session.why().empty());
        if (got.failed || got.ended) return;
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    static const std::shared_ptr<const TlsKeys> keys = make_keys();
    if (size < 2) return 0;
    const std::size_t piece = 1 + data[0];
    const View stream(reinterpret_cast<const char*>(data) + 2, size - 2);
    TlsSession session(keys);
    if (data[1] % 3 == 0) {
        auto step = TlsSession::Shake::more;
        Bytes answer;
        for (std::size_t at = 0; at < stream.size() && step == TlsSession::Shake::more; at += piece)
            step = session.shake(stream.substr(at, piece), answer);
        check(step != TlsSession::Shake::failed || !session.why().empty());
        return 0;
    }
    Client client;
    client.shake_with(session);
    Bytes plain;
    if (data[1] % 3 == 1) {
        read_all(session, stream, piece, plain);
        check(plain.empty());  // Random bytes must never decrypt to any plain text.
    } else {
        read_all(session, client.encrypted(stream), piece, plain);
        check(plain == stream);
    }
    return 0;
}
