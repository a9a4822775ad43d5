// Certificates of a cluster: its own authority, which signs itself, and those that it issues. Pure but for chance and
// the clock, which OpenSSL has of its own.
//
// The node reads what is written here (kernel/host/security): the subject has the cluster as organisation, `node` or
// `client` as unit, and the name as common name.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/result.h"

using EVP_PKEY = struct evp_pkey_st;
using X509 = struct x509_st;

namespace ashlar::cli::keys {

enum class Role : std::uint8_t { authority, node, client };
const char* word_of(Role role);

inline constexpr std::int64_t day_s = 24 * 60 * 60;

struct Subject {
    Role role = Role::client;
    std::string cluster, name;
    std::vector<std::string> addresses;  ///< host names and IP addresses at which clients reach a node
    int days = 365;                      ///< 0: what is usual, or as before
};

/// Of the authority that is the cluster's first, second and so on: each has a name of its own.
std::string authority_name(const std::string& cluster, int generation);
/// The number in such a name.
int generation_of(const std::string& authority_name);

/// A private key and its certificate.
class Identity {
public:
    /// Signed by `authority`, or by itself without one.
    static Result<Identity> issue(const Subject& subject, const Identity* authority);
    /// A key alone.
    static Result<Identity> read_key(const std::string& text);
    /// Every certificate of a PEM file, without their keys.
    static Result<std::vector<Identity>> read_certificates(const std::string& text);
    /// Whether this certificate belongs to the key of the other.
    bool is_of(const Identity& key) const;
    /// The certificate of one, with the key of the other.
    Identity with_key_of(const Identity& other) const { return Identity(other.key_, certificate_); }

    std::string key_text() const;
    std::string certificate_text() const;
    /// Both and the authorities' certificates as Java's programs want them: a PKCS #12 file.
    std::string java_store(const std::vector<Identity>& trusted) const;

    /// Of the certificate.
    std::string cluster() const;
    std::string name() const;
    std::string serial() const;         ///< hex
    std::string end_day() const;        ///< 2027-12-22, UTC
    std::int64_t ends_in_days() const;  ///< below 0: it has ended

private:
    Identity(std::shared_ptr<EVP_PKEY> key, std::shared_ptr<X509> certificate)
        : key_(std::move(key)), certificate_(std::move(certificate)) {}

    std::shared_ptr<EVP_PKEY> key_;
    std::shared_ptr<X509> certificate_;
};

/// Java's programs read no store without a password. The file's mode protects it, as that of the other keys.
inline constexpr const char* java_password = "ashlar";

}  // namespace ashlar::cli::keys
