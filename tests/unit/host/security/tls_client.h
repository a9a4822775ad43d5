// The peer for tests of TlsSession: OpenSSL's own client on memory buffers, with certificates as `ashlar cert` issues
// them.
#pragma once

#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <memory>
#include <optional>

#include "ashlar/types.h"
#include "host/security/tls_keys.h"
#include "keys/certificate.h"

namespace ashlar::host::test {

using cli::keys::Identity;
using cli::keys::Role;

inline Identity make_identity(Role role, const std::string& name, const Identity* authority, int days = 30) {
    return *Identity::issue({role, "ashlar", name, {}, days}, authority);
}

inline std::string bundle_of(const Identity& node, const Identity& authority) {
    return node.key_text() + node.certificate_text() + authority.certificate_text();
}

class TlsClient {
public:
    /// `shown` is the client's certificate, or nullptr for none.
    explicit TlsClient(const Identity* shown, int version_max = 0)
        : context_(SSL_CTX_new(TLS_client_method()), SSL_CTX_free) {
        SSL_CTX_set_max_proto_version(context_.get(), version_max);
        if (shown != nullptr) {
            const std::string text = shown->certificate_text() + shown->key_text();
            const std::unique_ptr<BIO, decltype(&BIO_free)> certificate(in_memory(text), BIO_free);
            const std::unique_ptr<BIO, decltype(&BIO_free)> key(in_memory(text), BIO_free);
            X509* read = PEM_read_bio_X509(certificate.get(), nullptr, nullptr, nullptr);
            EVP_PKEY* read_key = PEM_read_bio_PrivateKey(key.get(), nullptr, nullptr, nullptr);
            SSL_CTX_use_certificate(context_.get(), read);
            SSL_CTX_use_PrivateKey(context_.get(), read_key);
            X509_free(read);
            EVP_PKEY_free(read_key);
        }
        session_.reset(SSL_new(context_.get()));
        SSL_set_bio(session(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
        SSL_set_connect_state(session());
    }

    SSL* session() { return session_.get(); }
    /// Continues the handshake and returns the bytes to be sent.
    Bytes shake(View received = {}) {
        feed_input(received);
        SSL_do_handshake(session());
        return sent();
    }
    bool is_done() { return SSL_is_init_finished(session()) == 1; }
    Bytes write(View plain) {
        SSL_write(session(), plain.data(), static_cast<int>(plain.size()));
        return sent();
    }
    Bytes read(View received) {
        feed_input(received);
        Bytes out;
        char piece[4096];
        for (int n = 0; (n = SSL_read(session(), piece, sizeof piece)) > 0;)
            out.append(piece, static_cast<std::size_t>(n));
        return out;
    }
    Bytes sent() {
        char* bytes = nullptr;
        const long size = BIO_get_mem_data(SSL_get_wbio(session()), &bytes);
        Bytes out(bytes, static_cast<std::size_t>(size));
        (void)BIO_reset(SSL_get_wbio(session()));
        return out;
    }

private:
    static BIO* in_memory(const std::string& text) {
        return BIO_new_mem_buf(text.data(), static_cast<int>(text.size()));
    }
    void feed_input(View received) {
        BIO_write(SSL_get_rbio(session()), received.data(), static_cast<int>(received.size()));
    }

    std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_;
    std::unique_ptr<SSL, decltype(&SSL_free)> session_{nullptr, SSL_free};
};

}  // namespace ashlar::host::test
