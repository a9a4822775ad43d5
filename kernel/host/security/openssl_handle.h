// Smart pointers for OpenSSL objects, and access to OpenSSL's error messages.
#pragma once

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <memory>
#include <string>

namespace ashlar::host {

template <auto Free>
struct OpensslFree {
    template <class T>
    void operator()(T* object) const {
        Free(object);
    }
};

using BioHandle = std::unique_ptr<BIO, OpensslFree<BIO_free>>;
using KeyHandle = std::unique_ptr<EVP_PKEY, OpensslFree<EVP_PKEY_free>>;
using CertificateHandle = std::unique_ptr<X509, OpensslFree<X509_free>>;

/// Returns the reason for the last OpenSSL failure on this thread. It also clears the thread's error queue, whose
/// entries would otherwise be attributed to the next call.
inline std::string openssl_reason() {
    const char* reason = ERR_reason_error_string(ERR_peek_last_error());
    std::string out = reason != nullptr ? reason : "no reason given";
    ERR_clear_error();
    return out;
}

}  // namespace ashlar::host
