#include "client/tls_bundle.h"

#include <algorithm>
#include <cstdlib>

#include <openssl/evp.h>
#include <openssl/x509.h>

namespace ashlar::client {
namespace {

constexpr std::string_view pem_begin = "-----BEGIN ", pem_end = "-----END ", pem_dashes = "-----";

struct BundleParts {
    std::vector<std::string> keys;
    std::string certificates;
};

auto bad_bundle(const char* flaw) {
    return fail(Code::invalid_request, flaw);
}

/// Removes whitespace and what platforms add to a secret: quotes, a byte order mark, and escaped line breaks.
std::string without_blanks(std::string_view text) {
    std::string out;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text.substr(i, 2) == "\\n" || text.substr(i, 2) == "\\r")
            ++i;
        else if (std::string_view(" \t\r\n\f\v\\\"'\xef\xbb\xbf").find(text[i]) == std::string_view::npos)
            out += text[i];
    }
    return out;
}

/// Returns an empty string for anything that is not base64. Padding is optional, and may add zero bytes to the result.
std::string decoded_bundle(std::string_view text) {
    std::string digits = without_blanks(text);
    while (digits.size() % 4 != 0) digits += '=';
    std::string out(digits.size(), '\0');
    const int size =
        EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                        reinterpret_cast<const unsigned char*>(digits.c_str()), static_cast<int>(digits.size()));
    out.resize(static_cast<std::size_t>(std::max(size, 0)));
    return out;
}

std::string pem_block(const std::string& label, std::string_view body) {
    const std::string digits = without_blanks(body);
    std::string out = std::string(pem_begin) + label + "-----\n";
    for (std::size_t at = 0; at < digits.size(); at += 64) out += digits.substr(at, 64) + '\n';
    return out + std::string(pem_end) + label + "-----\n";
}

/// Extracts the private key and the certificates from PEM text, and ignores everything else in it.
Result<BundleParts> bundle_parts(std::string_view text) {
    BundleParts out;
    for (std::size_t at = text.find(pem_begin); at != std::string_view::npos; at = text.find(pem_begin)) {
        text.remove_prefix(at + pem_begin.size());
        const std::string label(text.substr(0, text.find(pem_dashes)));
        text.remove_prefix(std::min(text.size(), label.size() + pem_dashes.size()));
        const std::size_t end = text.find(std::string(pem_end) + label + std::string(pem_dashes));
        if (end == std::string_view::npos || text.find(pem_begin) < end)
            return bad_bundle("a PEM block has no end, so the text may have been truncated");
        const std::string_view body = text.substr(0, end);
        if (label.starts_with("ENCRYPTED") || body.find("Proc-Type:") != std::string_view::npos)
            return bad_bundle("the private key is protected by a passphrase");
        if (label.ends_with("PRIVATE KEY")) out.keys.push_back(pem_block(label, body));
        if (label == "CERTIFICATE") out.certificates += pem_block(label, body);
    }
    return out;
}

}  // namespace

std::string_view bundle_in_environment() {
    const char* found = std::getenv(bundle_variable);
    return found == nullptr || without_blanks(found).empty() ? "" : found;
}

Result<host::Credentials> read_bundle(std::string_view text) {
    const std::string pem = text.find(pem_begin) != std::string_view::npos ? std::string(text) : decoded_bundle(text);
    if (pem.find(pem_begin) == std::string::npos) return bad_bundle("it is neither PEM text nor PEM text in base64");
    const auto parts = bundle_parts(pem);
    if (!parts) return parts.error();
    if (parts->keys.empty()) return bad_bundle("it contains no private key");
    if (parts->keys.size() > 1) return bad_bundle("it contains more than one private key");
    if (parts->certificates.empty()) return bad_bundle("it contains no certificate");
    auto out = host::Credentials::read({parts->keys.front(), parts->certificates, parts->certificates});
    // Use a fixed message, because the original one may quote part of the secret bundle.
    if (!out) return bad_bundle("none of its certificates belongs to its private key, or a part of it is damaged");
    const auto is_own = [&](const host::CertificateHandle& one) { return X509_cmp(one.get(), out->own.get()) == 0; };
    out->trusted.erase(std::ranges::find_if(out->trusted, is_own));
    if (out->trusted.empty()) return bad_bundle("it contains no CA certificate");
    return out;
}

}  // namespace ashlar::client
