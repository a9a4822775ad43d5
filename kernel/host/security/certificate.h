// The fields of an X.509 certificate that Ashlar uses: its subject, its issuer and its validity period.
//
// `ashlar cert` writes the cluster's name as the organisation (O), `node` or `client` as the unit (OU), and the name of
// the node or client as the common name (CN). Certificates from an external CA may use these fields differently. The
// functions are pure.
#pragma once

#include <string>
#include <vector>

#include "ashlar/types.h"

struct x509_st;
struct X509_name_st;

namespace ashlar::host {

struct Certificate {
    std::string cluster;
    std::string kind;  ///< The organisational unit, such as "node" or "client". If there are several, "node" wins.
    std::string name;  ///< The most specific common name, for messages.
    /// The name that permissions are granted to: the most specific common name, or the first URI if there is no common
    /// name. It is empty if the name is ambiguous or is not a valid user name.
    std::string user;
    std::string first_name;  ///< The subject's first common name, if that differs from `name`.
    std::string issuer;      ///< The issuer's display_name(), for messages.
    std::string issuer_key;  ///< Identifies the issuer in revocations; see issuer_key().
    std::string serial;      ///< The serial number in hexadecimal.
    std::string digest;      ///< The SHA-256 hash of the whole certificate, which identifies it.
    WallTime begins{0};
    WallTime ends{0};
};

Certificate read_certificate(const x509_st& from);
/// Returns the most specific common name, or the organisation if there is no common name.
std::string display_name(const X509_name_st& name);
/// Returns the first common name, or the organisation if there is no common name. Stored revocations hold a hash of
/// this text, so it must stay the same in all releases.
std::string issuer_key(const X509_name_st& issuer);
/// Returns the host names and IP addresses that the certificate covers (its subject alternative names).
std::vector<std::string> addresses_of(const x509_st& from);

/// Formats a time as in "2027-12-22 09:30 UTC".
std::string date_text(WallTime at);

}  // namespace ashlar::host
