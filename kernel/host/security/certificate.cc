#include "host/security/certificate.h"

#include <arpa/inet.h>
#include <openssl/asn1.h>
#include <openssl/bn.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>

#include "host/os/clocks.h"
#include "kit/setting_text.h"

namespace ashlar::host {
namespace {

/// Names are untrusted input and appear in messages, so their length is limited. X.509 allows 64 characters of up to
/// four bytes each.
constexpr std::size_t name_most = 256;

std::string readable(const unsigned char* text, int size) {
    if (text == nullptr || size < 0) return {};
    std::string out(reinterpret_cast<const char*>(text), static_cast<std::size_t>(size));
    if (out.size() > name_most) out = out.substr(0, name_most) + "...";
    for (char& c : out)
        if (static_cast<unsigned char>(c) < ' ' || c == '\x7f') c = '?';
    return out;
}

std::string text_at(const X509_NAME* name, int at) {
    unsigned char* text = nullptr;
    const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at)));
    std::string out = readable(text, size);
    OPENSSL_free(text);
    return out;
}

std::string part_of(const X509_NAME* name, int part) {
    const int at = X509_NAME_get_index_by_NID(name, part, -1);
    return at < 0 ? std::string() : text_at(name, at);
}

/// Returns the position of the most specific common name (RFC 2818, section 3.1), or -1 if there is no common name.
/// Normally the last common name is the most specific, as in DC=example, CN=Users, CN=ann. A subject that ends with a
/// domain component or a country is in LDAP order, where the most specific name comes first.
int specific_name_at(const X509_NAME* name) {
    const int first = X509_NAME_get_index_by_NID(name, NID_commonName, -1);
    if (first < 0) return -1;
    const int last_part =
        OBJ_obj2nid(X509_NAME_ENTRY_get_object(X509_NAME_get_entry(name, X509_NAME_entry_count(name) - 1)));
    if (first == 0 && (last_part == NID_domainComponent || last_part == NID_countryName)) return first;
    int out = first;
    for (int at = first; (at = X509_NAME_get_index_by_NID(name, NID_commonName, at)) >= 0;) out = at;
    return out;
}

/// Whether another common name is in the same multi-valued RDN (CN=a+CN=b), whose parts have no order.
bool has_equal_beside(const X509_NAME* name, int chosen) {
    const auto rdn_of = [name](int at) { return X509_NAME_ENTRY_set(X509_NAME_get_entry(name, at)); };
    for (int at = -1; (at = X509_NAME_get_index_by_NID(name, NID_commonName, at)) >= 0;)
        if (at != chosen && rdn_of(at) == rdn_of(chosen)) return true;
    return false;
}

/// Returns "node" if any organisational unit says so, and otherwise the first unit. An external CA may add units of its
/// own.
std::string kind_of(const X509_NAME* name) {
    for (int at = -1; (at = X509_NAME_get_index_by_NID(name, NID_organizationalUnitName, at)) >= 0;)
        if (text_at(name, at) == "node") return "node";
    return part_of(name, NID_organizationalUnitName);
}

/// Returns the user name for permissions. Unlike the names for messages, it is neither truncated nor sanitised.
std::string user_in(const X509& from) {
    const X509_NAME* subject = X509_get_subject_name(&from);
    std::string out;
    if (const int at = specific_name_at(subject); at >= 0) {
        if (has_equal_beside(subject, at)) return {};
        unsigned char* text = nullptr;
        const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
        if (size > 0) out.assign(reinterpret_cast<const char*>(text), static_cast<std::size_t>(size));
        OPENSSL_free(text);
    } else {
        auto* names = static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&from, NID_subject_alt_name, nullptr, nullptr));
        for (int i = 0; i < sk_GENERAL_NAME_num(names) && out.empty(); ++i) {
            int type = 0;
            const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, i), &type);
            if (type != GEN_URI) continue;
            const auto* uri = static_cast<const ASN1_STRING*>(value);
            out.assign(reinterpret_cast<const char*>(ASN1_STRING_get0_data(uri)),
                       static_cast<std::size_t>(ASN1_STRING_length(uri)));
        }
        GENERAL_NAMES_free(names);
    }
    return kit::is_name(out) ? out : std::string();
}

std::string serial_of(const X509& from) {
    const std::unique_ptr<BIGNUM, decltype(&BN_free)> number(ASN1_INTEGER_to_BN(X509_get0_serialNumber(&from), nullptr),
                                                             BN_free);
    // Drop the sign, which a faulty CA may have set, because serial numbers in revocation lists are read without it.
    if (number) BN_set_negative(number.get(), 0);
    char* text = number ? BN_bn2hex(number.get()) : nullptr;
    std::string out = text != nullptr ? text : "";
    OPENSSL_free(text);
    return out;
}

std::string digest_of(const X509& from) {
    std::array<unsigned char, SHA256_DIGEST_LENGTH> bytes{};
    if (X509_digest(&from, EVP_sha256(), bytes.data(), nullptr) != 1) return {};
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::string address_text_of(const GENERAL_NAME& name) {
    int type = 0;
    const auto* value = static_cast<const ASN1_STRING*>(GENERAL_NAME_get0_value(&name, &type));
    if (type == GEN_DNS) return readable(ASN1_STRING_get0_data(value), ASN1_STRING_length(value));
    if (type != GEN_IPADD) return {};
    char text[INET6_ADDRSTRLEN] = "";
    ::inet_ntop(ASN1_STRING_length(value) == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(value), text, sizeof text);
    return text;
}

WallTime time_of(const ASN1_TIME* from) {
    std::tm parts{};
    if (ASN1_TIME_to_tm(from, &parts) != 1) return WallTime{0};
    return WallTime{static_cast<std::int64_t>(::timegm(&parts)) * 1'000'000};
}

}  // namespace

std::string display_name(const X509_NAME& name) {
    const int at = specific_name_at(&name);
    return at < 0 ? part_of(&name, NID_organizationName) : text_at(&name, at);
}

std::string issuer_key(const X509_NAME& issuer) {
    const std::string name = part_of(&issuer, NID_commonName);
    return name.empty() ? part_of(&issuer, NID_organizationName) : name;
}

Certificate read_certificate(const X509& from) {
    const X509_NAME* subject = X509_get_subject_name(&from);
    const X509_NAME* issuer = X509_get_issuer_name(&from);
    Certificate out;
    out.cluster = part_of(subject, NID_organizationName);
    out.kind = kind_of(subject);
    if (const int at = specific_name_at(subject); at >= 0) out.name = text_at(subject, at);
    if (std::string first = part_of(subject, NID_commonName); first != out.name) out.first_name = std::move(first);
    out.user = user_in(from);
    out.issuer = display_name(*issuer);
    out.issuer_key = issuer_key(*issuer);
    out.serial = serial_of(from);
    out.digest = digest_of(from);
    out.begins = time_of(X509_get0_notBefore(&from));
    out.ends = time_of(X509_get0_notAfter(&from));
    return out;
}

std::vector<std::string> addresses_of(const X509& from) {
    std::vector<std::string> out;
    auto* names = static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&from, NID_subject_alt_name, nullptr, nullptr));
    for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
        std::string one = address_text_of(*sk_GENERAL_NAME_value(names, i));
        if (!one.empty() && std::ranges::find(out, one) == out.end()) out.push_back(std::move(one));
    }
    GENERAL_NAMES_free(names);
    return out;
}

std::string date_text(WallTime at) {
    return utc_text(at, "%Y-%m-%d %H:%M UTC");
}

}  // namespace ashlar::host
