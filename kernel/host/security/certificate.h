// What a certificate says: whose it is, who issued it, and until when it holds.
//
// `ashlar keys` writes the name of the cluster as organisation, `node` or `client` as unit, and the name of the node or
// client. Certificates of a company's own authority may say something else. Pure.
#pragma once

#include <string>
#include <vector>

#include "ashlar/types.h"

struct x509_st;
struct X509_name_st;

namespace ashlar::host {

struct Certificate {
    std::string cluster;
    std::string kind;  ///< "node", "client"; of several units "node" if it is among them
    std::string name;  ///< the most specific common name, for messages
    /// Whom rights are granted to: the most specific common name, or without one the first URI. Empty if it could be
    /// taken for another one, or cannot stand in a list.
    std::string user;
    std::string first_name;  ///< the first common name, if it is not the most specific one
    std::string issuer;      ///< for messages
    std::string issuer_key;  ///< for revocations: see issuer_key()
    std::string serial;      ///< hex
    std::string digest;      ///< SHA-256 of all of it, which no other has
    WallTime begins{0};
    WallTime ends{0};
};

Certificate read_certificate(const x509_st& from);
/// The most specific common name, or without one the organization.
std::string display_name(const X509_name_st& name);
/// The first common name, or without one the organization. Stored revocations hold a hash of this text, so it must stay
/// the same in all releases.
std::string issuer_key(const X509_name_st& issuer);
/// Host names and IP addresses that it is for (subject alternative names).
std::vector<std::string> addresses_of(const x509_st& from);

/// Such as 2027-12-22 09:30 UTC.
std::string date_text(WallTime at);

}  // namespace ashlar::host
