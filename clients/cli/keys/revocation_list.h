// Certificate revocation lists (RFC 5280, section 5), and how they change the revocations of a cluster.
//
// A list replaces the previous list of the same source: its issuer's name and key, and its distribution point. The
// entries (kit/revocation.h) have no field for that, so it is written into their expiry, as a time that never comes.
// See docs/internals/decisions/098-revocation-lists.md.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "common/result.h"

struct ssl_ctx_st;

namespace ashlar::cli::keys {

struct RevocationList {
    std::string issuer;         ///< for messages
    std::string issuer_hash;    ///< as in an entry
    std::int64_t source = 0;    ///< a hash of at most eight digits
    std::int64_t issued_s = 0;  ///< thisUpdate, in seconds since 1970
    bool is_delta = false;
    bool has_bad_signature = false;    ///< its issuer is a known CA, whose key has not signed it
    std::set<std::string> revoked{};   ///< serial numbers, as kit::plain_serial() gives them
    std::set<std::string> released{};  ///< the same, of entries with the reason removeFromCRL
};

/// One list as DER, or any number as PEM; oldest first. `trust`: the CAs that signatures are checked against, or
/// nullptr.
Result<std::vector<RevocationList>> read_revocation_lists(const std::string& path, ssl_ctx_st* trust);

/// Applies the list to the entries of a cluster. Returns why it could only add entries, or an empty text.
std::string apply_list(const RevocationList& list, std::set<std::string>& entries);

}  // namespace ashlar::cli::keys
