#include "host/security/credentials.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "host/security/trusted_cas.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// A passphrase callback that always fails, because a node cannot prompt for a passphrase.
int no_password(char*, int, int, void*) {
    return -1;
}

Result<KeyHandle> read_key(std::string_view text) {
    const BioHandle in(BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size())));
    KeyHandle out(PEM_read_bio_PrivateKey(in.get(), nullptr, no_password, nullptr));
    if (out) return out;
    const bool is_locked = text.find("ENCRYPTED") != std::string_view::npos;
    const std::string reason = openssl_reason();
    if (is_locked)
        return fail(Code::invalid_request,
                    "the private key is protected by a passphrase, which a node cannot enter: remove it with `openssl "
                    "pkey -in FILE -out NEW` and protect the file with its permissions instead");
    return fail(Code::invalid_request, kit::text("no private key in PEM format was found (", reason, ")"));
}

bool signs_itself(const X509& one) {
    return X509_NAME_cmp(X509_get_subject_name(&one), X509_get_issuer_name(&one)) == 0;
}

/// Whether `issuer` issued `one`. The signature is checked too, because a renewed CA may have a new key.
bool has_issued(X509& issuer, X509& one) {
    const bool out = X509_check_issued(&issuer, &one) == X509_V_OK && X509_verify(&one, X509_get0_pubkey(&issuer)) == 1;
    ERR_clear_error();
    return out;
}

/// Returns the issuer of `one` among the candidates, or nullptr. Of several issuers, the one that expires last wins.
X509* issuer_of(X509& one, const std::vector<X509*>& among) {
    X509* out = nullptr;
    for (X509* candidate : among) {
        if (!has_issued(*candidate, one)) continue;
        const bool is_later =
            out == nullptr || ASN1_TIME_compare(X509_get0_notAfter(candidate), X509_get0_notAfter(out)) > 0;
        if (is_later) out = candidate;
    }
    return out;
}

CertificateHandle shared(X509* one) {
    X509_up_ref(one);
    return CertificateHandle(one);
}

std::vector<CertificateHandle> path_of(X509& own, const std::vector<CertificateHandle>& beside,
                                       const std::vector<CertificateHandle>& trusted) {
    std::vector<X509*> among;
    for (const auto* some : {&beside, &trusted})
        for (const CertificateHandle& one : *some)
            if (!signs_itself(*one)) among.push_back(one.get());
    std::vector<CertificateHandle> out;
    for (X509* at = issuer_of(own, among); at != nullptr; at = issuer_of(*at, among)) {
        out.push_back(shared(at));
        // Use each candidate only once, because two CAs may have signed each other's certificates.
        std::erase_if(among, [at](const X509* one) { return X509_cmp(one, at) == 0; });
    }
    return out;
}

}  // namespace

Result<Credentials> Credentials::read(const KeyTexts& texts) {
    auto key = read_key(texts.key);
    if (!key) return key.error();
    auto certificates = read_certificates(texts.certificates);
    if (!certificates) return certificates.error();
    if (certificates->empty()) return fail(Code::invalid_request, "no certificate in PEM format was found");
    auto authority = read_certificates(texts.authority);
    if (!authority) return authority.error();
    if (authority->empty()) return fail(Code::invalid_request, "the CA certificate is missing");

    const auto own = std::ranges::find_if(*certificates, [&](const CertificateHandle& one) {
        return X509_check_private_key(one.get(), key->get()) == 1;
    });
    const std::string reason = openssl_reason();
    if (own == certificates->end())
        return fail(Code::invalid_request,
                    kit::text("the private key does not match the certificate of '",
                              read_certificate(*certificates->front()).name, "' (", reason, ")"));
    Credentials out;
    out.key = std::move(*key);
    out.own = shared(own->get());
    out.path = path_of(*out.own, *certificates, *authority);
    out.trusted = std::move(*authority);
    return out;
}

Result<void> Credentials::use_in(SSL_CTX& context) const {
    const auto refused = [this] {
        return fail(Code::invalid_request, kit::text("the certificate of '", read_certificate(*own).name,
                                                     "' cannot be used: ", openssl_reason()));
    };
    if (SSL_CTX_use_certificate(&context, own.get()) != 1 || SSL_CTX_use_PrivateKey(&context, key.get()) != 1)
        return refused();
    for (const CertificateHandle& one : path) SSL_CTX_add1_chain_cert(&context, one.get());
    // Without this mode, OpenSSL builds a chain of its own in every handshake and also sends the root CA.
    SSL_CTX_set_mode(&context, SSL_MODE_NO_AUTO_CHAIN);
    trust_cas(context, trusted);
    return {};
}

std::vector<Certificate> signing_cas(const STACK_OF(X509) * verified, const SSL_CTX& context) {
    constexpr std::size_t depth_max = 16;  // Ends the loop if two CAs have signed each other's certificates.
    std::vector<Certificate> out;
    const int count = sk_X509_num(verified);
    if (count <= 0) return out;
    for (int i = 1; i < count; ++i) out.push_back(read_certificate(*sk_X509_value(verified, i)));
    for (CertificateHandle top = shared(sk_X509_value(verified, count - 1));
         !signs_itself(*top) && out.size() < depth_max;) {
        const std::unique_ptr<X509_STORE_CTX, OpensslFree<X509_STORE_CTX_free>> search(X509_STORE_CTX_new());
        X509* issuer = nullptr;
        if (!search || X509_STORE_CTX_init(search.get(), SSL_CTX_get_cert_store(&context), top.get(), nullptr) != 1 ||
            X509_STORE_CTX_get1_issuer(&issuer, search.get(), top.get()) != 1)
            break;
        top.reset(issuer);
        out.push_back(read_certificate(*top));
    }
    ERR_clear_error();
    return out;
}

KeyTexts texts_of_bundle(std::string_view text) {
    constexpr std::string_view end = "-----END CERTIFICATE-----";
    const std::size_t found = text.find(end);
    const std::size_t split = found == std::string_view::npos ? text.size() : found + end.size();
    return {text, text.substr(0, split), text.substr(split)};
}

}  // namespace ashlar::host
