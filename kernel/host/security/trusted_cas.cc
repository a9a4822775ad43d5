#include "host/security/trusted_cas.h"

#include <openssl/pem.h>

#include "kit/text.h"

namespace ashlar::host {

Result<std::vector<CertificateHandle>> read_certificates(std::string_view text) {
    const BioHandle in(BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size())));
    char passphrase[] = "";  // Without one, OpenSSL would prompt for it if a block claimed to be encrypted.
    std::vector<CertificateHandle> out;
    while (X509* one = PEM_read_bio_X509(in.get(), nullptr, nullptr, passphrase)) out.emplace_back(one);
    const bool is_whole = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    const std::string reason = openssl_reason();
    if (!is_whole) return fail(Code::invalid_request, kit::text("a certificate in the file is corrupt (", reason, ")"));
    return out;
}

void trust_cas(SSL_CTX& context, const std::vector<CertificateHandle>& cas) {
    X509_STORE* store = SSL_CTX_get_cert_store(&context);
    for (const CertificateHandle& one : cas) X509_STORE_add_cert(store, one.get());
    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    ERR_clear_error();
}

}  // namespace ashlar::host
