// Turns the bearer token of an HTTP request into a user, or rejects it.
//
// Each call looks the token up in the current cluster metadata, so revocation and expiry apply to the next request of
// an open connection. No secret is stored, logged or put into an error. Use the class only on the event loop.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "access/guard.h"
#include "server/tokens/token_entry.h"

namespace ashlar::server {

/// A token, and the number of requests that this node has accepted with it since the node started.
struct TokenUse {
    TokenEntry token;
    std::uint64_t requests = 0;
};

class TokenAuthenticator {
public:
    /// The arguments must outlive this object.
    TokenAuthenticator(access::Guard& guard, Meter& meter);

    /// Checks `secret`, which is empty if the request has no token, and makes `user` the token's user.
    ///
    /// `user` belongs to the connection. Set its `address` once, and pass the same object for every request, so that
    /// it keeps its cached permissions while the token stays the same. After a failure, `user` is unchanged, and the
    /// request must not be served. The error is not_authorized, or unavailable if the node has not joined a cluster.
    Result<void> authenticate(const Now& now, View secret, port::User& user);

    /// Whether the token with which `user` was authenticated has neither expired nor been revoked since.
    bool is_still_valid(const Now& now, const port::User& user) const;
    /// Whether `secret` has the form of a token, but is neither listed nor known to be revoked.
    bool is_unknown(View secret) const;

    /// Returns every token of the cluster, sorted by ID.
    std::vector<TokenUse> uses() const;

private:
    const kit::Names& entries() const { return guard_.agreed().settings.tokens; }
    bool is_revoked(const port::User& user) const;
    /// Counts and logs a refusal, and returns the error for the client.
    Error refuse(const Now& now, const port::User& user, const std::string& reason, View advice);
    void count_request(const std::string& hash);

    access::Guard& guard_;
    Meter::Counter& refusals_;
    std::map<std::string, std::uint64_t> requests_;  ///< By the token's hash.
};

}  // namespace ashlar::server
