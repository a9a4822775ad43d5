// Creates and reads a cluster's certificates: its self-signed CA and those that the CA issues. Performs no file I/O.
//
// Nodes (kernel/host/security) expect the subject to have the cluster as its organisation, `node` or `client` as its
// organisational unit, and the holder's name as its common name.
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
    std::vector<std::string> addresses;  ///< The host names and IP addresses at which clients reach a node.
    int days = 365;                      ///< 0 selects the default or, for a renewal, the previous validity.
};

/// Returns the name of the cluster's first, second or later CA. Each generation has a different name.
std::string authority_name(const std::string& cluster, int generation);
/// Returns the generation in a name that authority_name() produced.
int generation_of(const std::string& authority_name);

/// A private key and its certificate.
class Identity {
public:
    /// Creates a key and a certificate signed by `authority`, or self-signed if that is null.
    static Result<Identity> issue(const Subject& subject, const Identity* authority);
    /// Reads a private key without a certificate.
    static Result<Identity> read_key(const std::string& text);
    /// Reads every certificate in a PEM text, without keys.
    static Result<std::vector<Identity>> read_certificates(const std::string& text);
    /// Whether this certificate matches the private key of `key`.
    bool is_of(const Identity& key) const;
    /// Combines this certificate with the private key of `other`.
    Identity with_key_of(const Identity& other) const { return Identity(other.key_, certificate_); }

    std::string key_text() const;
    std::string certificate_text() const;
    /// Returns a PKCS #12 file for Java programs with the key, the certificate and the CA certificates. It is
    /// empty if OpenSSL lacks the algorithms of that format, as it does in FIPS mode.
    std::string java_store(const std::vector<Identity>& trusted) const;

    /// The following functions read fields of the certificate.
    std::string cluster() const;
    std::string name() const;
    std::string serial() const;         ///< In hex.
    std::string end_day() const;        ///< The expiry date in UTC, such as 2027-12-22.
    std::int64_t ends_in_days() const;  ///< Negative if the certificate has expired.

private:
    Identity(std::shared_ptr<EVP_PKEY> key, std::shared_ptr<X509> certificate)
        : key_(std::move(key)), certificate_(std::move(certificate)) {}

    std::shared_ptr<EVP_PKEY> key_;
    std::shared_ptr<X509> certificate_;
};

/// Java cannot read a key store without a password. The store is protected by its file mode, like the other keys.
inline constexpr const char* java_password = "ashlar";

}  // namespace ashlar::cli::keys
