// What a certificate says: whose it is, who issued it, and until when it holds.
//
// `ashlar keys` writes the name of the cluster as organisation, `node` or `client` as unit, and the name of the node or
// client. Certificates of a company's own authority may say something else. Pure.
#pragma once

#include <string>
#include <vector>

#include "ashlar/types.h"

struct x509_st;

namespace ashlar::host {

struct Certificate {
    std::string cluster;
    std::string kind;  ///< "node", "client"; of several units "node" if it is among them
    std::string name;
    /// Whom rights are granted to: the common name, or without one the first URI. Empty if it could be taken for
    /// another one, or cannot stand in a list.
    std::string user;
    std::string issuer;
    std::string serial;  ///< hex
    std::string digest;  ///< SHA-256 of all of it, which no other has
    WallTime begins{0};
    WallTime ends{0};
};

Certificate read_certificate(const x509_st& from);
/// Host names and IP addresses that it is for (subject alternative names).
std::vector<std::string> addresses_of(const x509_st& from);

/// Such as 2027-12-22 09:30 UTC.
std::string date_text(WallTime at);

}  // namespace ashlar::host
