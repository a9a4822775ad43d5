// Certificate revocation lists (RFC 5280, section 5), and how they change the revocations of a cluster.
//
// A list replaces the previous list from the same source, meaning the same issuer name, key and distribution point. The
// cluster's revocation entries (kit/revocation.h) have no field for the source, so the source is encoded in each
// entry's expiry, as a time in the far future. See docs/internals/decisions/098-revocation-lists.md.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "common/result.h"

struct ssl_ctx_st;

namespace ashlar::cli::keys {

struct RevocationList {
    std::string issuer;         ///< The issuer's name, for messages.
    std::string issuer_hash;    ///< The hash of the issuer, as a revocation entry stores it.
    std::int64_t source = 0;    ///< A hash of the list's source, with at most eight digits.
    std::int64_t issued_s = 0;  ///< The field thisUpdate, in seconds since 1970.
    bool is_delta = false;
    bool has_bad_signature = false;    ///< The issuer is a known CA, but its key did not sign the list.
    std::set<std::string> revoked{};   ///< Serial numbers, in the form of kit::plain_serial().
    std::set<std::string> released{};  ///< The serial numbers of entries with the reason removeFromCRL.
};

/// Reads one list in DER or any number in PEM, and returns them oldest first. Signatures are checked against the CAs in
/// `trust` unless it is null.
Result<std::vector<RevocationList>> read_revocation_lists(const std::string& path, ssl_ctx_st* trust);

/// Applies the list to a cluster's revocation entries. An outdated or wrongly signed list can add entries but not
/// remove any. Returns the reason in that case, and otherwise an empty string.
std::string apply_list(const RevocationList& list, std::set<std::string>& entries);

}  // namespace ashlar::cli::keys
