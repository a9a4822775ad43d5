#include "keys/certificate.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <string_view>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include "connection/library.h"
#include "host/security/certificate.h"
#include "host/security/openssl_handle.h"
#include "output/byte_text.h"

namespace ashlar::cli::keys {
namespace {

/// The maximum length of a node or cluster name, as nodes enforce it. X.509 specifies 64 characters, but TLS libraries
/// do not enforce that when they verify a certificate.
constexpr std::size_t name_max = 255;
constexpr std::string_view authority_word = "authority ";

template <class T, auto Free>
using Held = std::unique_ptr<T, host::OpensslFree<Free>>;
using Bio = Held<BIO, BIO_free_all>;

/// Returns a failure with OpenSSL's first queued error, and clears the queue.
Failure refusal(const std::string& what) {
    const char* reason = ERR_reason_error_string(ERR_get_error());
    ERR_clear_error();
    return failed(what + (reason != nullptr ? std::string(": ") + reason : ""));
}

Bio reader_of(const std::string& text) {
    return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

template <class Write>
std::string written(Write write) {
    Bio out(BIO_new(BIO_s_mem()));
    if (!out || write(out.get()) != 1) return {};
    char* bytes = nullptr;
    const long size = BIO_get_mem_data(out.get(), &bytes);
    return {bytes, static_cast<std::size_t>(size)};
}

/// Adds the field as a raw UTF8String, because OpenSSL limits the length of a text that it converts itself.
bool name_part(X509_NAME* name, const char* field, const std::string& text) {
    return X509_NAME_add_entry_by_txt(name, field, V_ASN1_UTF8STRING,
                                      reinterpret_cast<const unsigned char*>(text.data()),
                                      static_cast<int>(text.size()), -1, 0) == 1;
}

bool extend(X509* certificate, X509* issuer, int kind, const char* value) {
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
    const Held<X509_EXTENSION, X509_EXTENSION_free> extension(X509V3_EXT_conf_nid(nullptr, &context, kind, value));
    return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
}

bool add_addresses(X509* certificate, const std::vector<std::string>& addresses) {
    const Held<GENERAL_NAMES, GENERAL_NAMES_free> all(GENERAL_NAMES_new());
    for (const std::string& address : addresses) {
        const bool is_ip = is_address(address);
        GENERAL_NAME* one =
            a2i_GENERAL_NAME(nullptr, nullptr, nullptr, is_ip ? GEN_IPADD : GEN_DNS, address.c_str(), 0);
        if (one == nullptr || sk_GENERAL_NAME_push(all.get(), one) == 0) return false;
    }
    return X509_add1_ext_i2d(certificate, NID_subject_alt_name, all.get(), 0, X509V3_ADD_DEFAULT) == 1;
}

bool add_serial(X509* certificate) {
    std::array<unsigned char, 16> bytes{};
    if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1) return false;
    // Makes the serial number positive and of full length.
    bytes.front() = static_cast<unsigned char>((bytes.front() & 0x3f) | 0x40);
    const Held<BIGNUM, BN_free> number(BN_bin2bn(bytes.data(), static_cast<int>(bytes.size()), nullptr));
    return number && BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr;
}

bool add_uses(X509* certificate, X509* issuer, Role role) {
    const bool signs = role == Role::authority;
    return extend(certificate, issuer, NID_basic_constraints,
                  signs ? "critical,CA:TRUE,pathlen:0" : "critical,CA:FALSE") &&
           extend(certificate, issuer, NID_key_usage,
                  signs ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature") &&
           extend(certificate, issuer, NID_subject_key_identifier, "hash") &&
           extend(certificate, issuer, NID_authority_key_identifier, "keyid:always") &&
           (signs || extend(certificate, issuer, NID_ext_key_usage,
                            role == Role::node ? "serverAuth,clientAuth" : "clientAuth"));
}

/// Returns the seconds until the certificate expires.
std::int64_t left_s(const X509* certificate) {
    int days = 0, seconds = 0;
    ASN1_TIME_diff(&days, &seconds, nullptr, X509_get0_notAfter(certificate));
    return static_cast<std::int64_t>(days) * day_s + seconds;
}

/// Marks a CA certificate in a PKCS #12 file with the attribute without which Java does not trust it.
bool mark_trusted(PKCS12_SAFEBAG* bag) {
    const int any_length = -1;  // The value is an object, so it has no length.
    return PKCS12_add1_attr_by_txt(bag, "2.16.840.1.113894.746875.1.1", V_ASN1_OBJECT,
                                   reinterpret_cast<const unsigned char*>(OBJ_nid2obj(NID_anyExtendedKeyUsage)),
                                   any_length) == 1;
}

}  // namespace

std::string authority_name(const std::string& cluster, int generation) {
    const std::string number = generation > 1 ? std::to_string(generation) + " " : "";
    return std::string(authority_word) + number + "of " + cluster;
}

int generation_of(const std::string& authority_name) {
    int out = 1;
    if (authority_name.starts_with(authority_word))
        std::from_chars(authority_name.data() + authority_word.size(), authority_name.data() + authority_name.size(),
                        out);
    return out;
}

const char* word_of(Role role) {
    if (role == Role::node) return "node";
    return role == Role::client ? "client" : "authority";
}

Result<Identity> Identity::issue(const Subject& subject, const Identity* authority) {
    for (const std::string* name : {&subject.cluster, &subject.name}) {
        if (name->empty()) return misused("the name in a certificate must not be empty");
        if (!is_utf8(*name))
            return misused("\"" + escape(*name) + "\" cannot be used in a certificate: it is not valid UTF-8");
        // The length limit does not apply to a CA's name, which is the cluster's name with further words added.
        if (name == &subject.name && subject.role == Role::authority) continue;
        if (name->size() > name_max)
            return misused("\"" + *name + "\" has " + std::to_string(name->size()) +
                           " bytes, but the limit for a name is " + std::to_string(name_max));
    }
    std::shared_ptr<EVP_PKEY> key(EVP_EC_gen("P-256"), EVP_PKEY_free);
    std::shared_ptr<X509> certificate(X509_new(), X509_free);
    if (!key || !certificate) return refusal("cannot generate a private key");
    X509* issuer = authority != nullptr ? authority->certificate_.get() : certificate.get();
    X509_NAME* name = X509_get_subject_name(certificate.get());
    if (!name_part(name, "O", subject.cluster) || !name_part(name, "OU", word_of(subject.role)) ||
        !name_part(name, "CN", subject.name))
        return refusal("\"" + subject.name + "\" cannot be used in a certificate");
    // The validity starts a day early, because a machine whose clock is behind would reject a new certificate.
    long ends_s = static_cast<long>(subject.days) * day_s;
    if (authority != nullptr) ends_s = std::min<long>(ends_s, left_s(issuer));
    const bool is_whole = X509_set_version(certificate.get(), X509_VERSION_3) == 1 && add_serial(certificate.get()) &&
                          X509_gmtime_adj(X509_getm_notBefore(certificate.get()), -day_s) != nullptr &&
                          X509_gmtime_adj(X509_getm_notAfter(certificate.get()), ends_s) != nullptr &&
                          X509_set_issuer_name(certificate.get(), X509_get_subject_name(issuer)) == 1 &&
                          X509_set_pubkey(certificate.get(), key.get()) == 1 &&
                          add_uses(certificate.get(), issuer, subject.role) &&
                          (subject.addresses.empty() || add_addresses(certificate.get(), subject.addresses));
    EVP_PKEY* signer = authority != nullptr ? authority->key_.get() : key.get();
    if (!is_whole || X509_sign(certificate.get(), signer, EVP_sha256()) == 0)
        return refusal("cannot create the certificate");
    return Identity(std::move(key), std::move(certificate));
}

Result<Identity> Identity::read_key(const std::string& text) {
    std::shared_ptr<EVP_PKEY> key(PEM_read_bio_PrivateKey(reader_of(text).get(), nullptr, nullptr, nullptr),
                                  EVP_PKEY_free);
    if (!key) return refusal("the private key cannot be read");
    return Identity(std::move(key), nullptr);
}

Result<std::vector<Identity>> Identity::read_certificates(const std::string& text) {
    std::vector<Identity> out;
    const Bio in = reader_of(text);
    while (X509* one = PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr))
        out.push_back(Identity(nullptr, std::shared_ptr<X509>(one, X509_free)));
    const bool is_whole = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    if (!is_whole || out.empty()) return refusal("the certificate cannot be read");
    ERR_clear_error();
    return out;
}

bool Identity::is_of(const Identity& key) const {
    const bool out = X509_check_private_key(certificate_.get(), key.key_.get()) == 1;
    ERR_clear_error();
    return out;
}

std::string Identity::key_text() const {
    return written([this](BIO* out) {
        return PEM_write_bio_PKCS8PrivateKey(out, key_.get(), nullptr, nullptr, 0, nullptr, nullptr);
    });
}

std::string Identity::certificate_text() const {
    return written([this](BIO* out) { return PEM_write_bio_X509(out, certificate_.get()); });
}

std::string Identity::java_store(const std::vector<Identity>& trusted) const {
    STACK_OF(PKCS12_SAFEBAG)* bags = nullptr;
    STACK_OF(PKCS7)* safes = nullptr;
    const int rounds = PKCS12_DEFAULT_ITER;
    unsigned int size = 0;
    std::array<unsigned char, EVP_MAX_MD_SIZE> id{};
    // In a PKCS #12 file, a shared ID links a certificate to its key. The certificate's fingerprint serves as that ID.
    bool done = X509_digest(certificate_.get(), EVP_sha1(), id.data(), &size) == 1;
    PKCS12_SAFEBAG* own = done ? PKCS12_add_cert(&bags, certificate_.get()) : nullptr;
    done = own != nullptr && PKCS12_add_localkeyid(own, id.data(), static_cast<int>(size)) == 1;
    std::string alias = "authority";
    for (std::size_t i = 0; i < trusted.size(); ++i) {
        PKCS12_SAFEBAG* bag = done ? PKCS12_add_cert(&bags, trusted[i].certificate_.get()) : nullptr;
        done = bag != nullptr && mark_trusted(bag) && PKCS12_add_friendlyname_utf8(bag, alias.c_str(), -1) == 1;
        alias = "authority " + std::to_string(i + 2);
    }
    done = done && PKCS12_add_safe(&safes, bags, NID_aes_256_cbc, rounds, java_password) == 1;
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
    bags = nullptr;
    PKCS12_SAFEBAG* secret =
        done ? PKCS12_add_key(&bags, key_.get(), 0, rounds, NID_aes_256_cbc, java_password) : nullptr;
    done = secret != nullptr && PKCS12_add_localkeyid(secret, id.data(), static_cast<int>(size)) == 1 &&
           PKCS12_add_friendlyname_utf8(secret, name().c_str(), -1) == 1 &&
           PKCS12_add_safe(&safes, bags, -1, 0, nullptr) == 1;
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
    const Held<PKCS12, PKCS12_free> store(done ? PKCS12_add_safes(safes, 0) : nullptr);
    sk_PKCS7_pop_free(safes, PKCS7_free);
    if (!store || PKCS12_set_mac(store.get(), java_password, -1, nullptr, 0, rounds, EVP_sha256()) != 1) {
        ERR_clear_error();
        return {};
    }
    return written([&](BIO* out) { return i2d_PKCS12_bio(out, store.get()); });
}

std::string Identity::cluster() const {
    return host::read_certificate(*certificate_).cluster;
}

std::string Identity::name() const {
    return host::read_certificate(*certificate_).name;
}

std::string Identity::serial() const {
    return host::read_certificate(*certificate_).serial;
}

std::string Identity::end_day() const {
    std::tm at{};
    ASN1_TIME_to_tm(X509_get0_notAfter(certificate_.get()), &at);
    std::array<char, 16> text{};
    return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d", &at)};
}

std::int64_t Identity::ends_in_days() const {
    const std::int64_t left = left_s(certificate_.get());
    return left < 0 ? -1 : left / day_s;
}

}  // namespace ashlar::cli::keys
