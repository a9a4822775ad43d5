#include "host/security/tls_keys.h"

#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

constexpr int security_level = 2;

/// Returns the certificate of the verified chain that expires first. If a CA above it expires less than an hour later,
/// that CA is returned instead. Renewing only the certificate would not help then, because it cannot outlast its CA.
Certificate first_to_end_of(X509_STORE_CTX& checked) {
    constexpr Duration at_once = seconds(3600);
    Certificate out;
    const STACK_OF(X509)* way = X509_STORE_CTX_get0_chain(&checked);
    for (int i = 0; i < sk_X509_num(way); ++i) {
        Certificate one = read_certificate(*sk_X509_value(way, i));
        if (i == 0 || one.ends < out.ends + at_once) out = std::move(one);
    }
    return out;
}

struct OwnChain {
    Certificate first_to_end;
    std::vector<Certificate> cas;
};

/// Checks that a trusted CA issued the certificate, ignoring validity periods.
Result<OwnChain> check_issuer(SSL_CTX& context, X509& own, const Certificate& facts) {
    const std::unique_ptr<X509_STORE_CTX, OpensslFree<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(&context, &chain);
    X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(&context), &own, chain);
    X509_STORE_CTX_set_default(check.get(), "ssl_server");
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME | X509_V_FLAG_PARTIAL_CHAIN);
    if (X509_verify_cert(check.get()) == 1)
        return OwnChain{first_to_end_of(*check), signing_cas(X509_STORE_CTX_get0_chain(check.get()), context)};
    const int why = X509_STORE_CTX_get_error(check.get());
    ERR_clear_error();
    if (why == X509_V_ERR_INVALID_PURPOSE)
        return fail(Code::invalid_request,
                    kit::text("the certificate of '", facts.name,
                              "' cannot be used by a node (it lacks the extended key usage serverAuth)"));
    return fail(Code::invalid_request,
                kit::text("the certificate of '", facts.name, "', issued by '", facts.issuer,
                          "', cannot be verified with the configured CA: ", X509_verify_cert_error_string(why)));
}

SSL_CTX* new_context() {
    SSL_CTX* out = SSL_CTX_new(TLS_method());
    if (out == nullptr) return out;
    SSL_CTX_set_security_level(out, security_level);
    SSL_CTX_set_min_proto_version(out, TLS1_2_VERSION);
    SSL_CTX_set_options(out, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
    SSL_CTX_set_cipher_list(out, "ECDHE+AESGCM:ECDHE+CHACHA20");
    // This is OpenSSL's default list without SHA-224 and weaker hashes.
    SSL_CTX_set1_sigalgs_list(out,
                              "ecdsa_secp256r1_sha256:ecdsa_secp384r1_sha384:ecdsa_secp521r1_sha512:ed25519:ed448:"
                              "rsa_pss_pss_sha256:rsa_pss_pss_sha384:rsa_pss_pss_sha512:"
                              "rsa_pss_rsae_sha256:rsa_pss_rsae_sha384:rsa_pss_rsae_sha512:"
                              "rsa_pkcs1_sha256:rsa_pkcs1_sha384:rsa_pkcs1_sha512");
    // TLS 1.2 rejects a certificate whose curve is not listed here. The second list is for FIPS, which lacks X25519.
    if (SSL_CTX_set1_groups_list(out, "X25519:P-256:P-384:P-521") != 1)
        SSL_CTX_set1_groups_list(out, "P-256:P-384:P-521");
    // Resumed sessions would skip the checks of certificates.
    SSL_CTX_set_session_cache_mode(out, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(out, 0);
    // Free OpenSSL's buffers while a connection is idle. That costs 0.5 microseconds per request, and saves 34 KB for
    // each connection.
    SSL_CTX_set_mode(out, SSL_MODE_RELEASE_BUFFERS);
    ERR_clear_error();
    return out;
}

}  // namespace

Result<std::shared_ptr<const TlsKeys>> TlsKeys::make(const KeyTexts& texts) {
    auto read = Credentials::read(texts);
    if (!read) return read.error();
    std::shared_ptr<TlsKeys> out(new TlsKeys);
    out->context_.reset(new_context());
    SSL_CTX* context = out->context_.get();
    if (context == nullptr) return fail(Code::io, kit::text("cannot initialise OpenSSL: ", openssl_reason()));
    X509& own = *read->own;
    out->own_ = read_certificate(own);
    out->addresses_ = addresses_of(own);
    for (const CertificateHandle& one : read->trusted) out->authorities_.push_back(read_certificate(*one));
    out->can_connect_ = X509_check_purpose(&own, X509_PURPOSE_SSL_CLIENT, 0) == 1;
    out->mark_ = kit::Hasher().add(texts.key).add(texts.certificates).add(texts.authority).value();
    if (auto used = read->use_in(*context); !used) return used.error();
    auto chain = check_issuer(*context, own, out->own_);
    if (!chain) return chain.error();
    out->first_to_end_ = std::move(chain->first_to_end);
    out->chain_ = std::move(chain->cas);
    return std::shared_ptr<const TlsKeys>(std::move(out));
}

Result<std::shared_ptr<const TlsKeys>> TlsKeys::from_bundle(std::string_view text) {
    return make(texts_of_bundle(text));
}

}  // namespace ashlar::host
