// Reads and changes the cluster's bearer tokens. Changes are sent as edits of the lists, so that concurrent commands
// do not undo each other.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kit/cluster_settings.h"
#include "kit/revocation.h"
#include "server/tokens/token_entry.h"
#include "settings/calls.h"

namespace ashlar::cli {

inline constexpr int token_default_days = 365;

enum class TokenState : std::uint8_t { valid, expired, revoked };

/// The cluster's settings and the time, as one node reported them.
struct ClusterTokens {
    kit::ClusterSettings settings;
    std::int64_t now_s = 0;
    kit::Revocations revocations{settings.revoked};

    std::vector<server::TokenEntry> all() const { return server::parse_tokens(settings.tokens); }
    TokenState state_of(const server::TokenEntry& token) const;
};

/// Fails if the node is too old to support tokens.
Result<ClusterTokens> read_cluster_tokens(Session& session);

/// Returns the edit of the setting `tokens` that adds `token`. It also removes the tokens that expired long ago, or all
/// expired ones if the list is full. A token counts as expired only if it is so by the node's clock and by
/// `local_now_s`. Fails if there is still no room.
Result<std::string> edit_adding_token(const ClusterTokens& cluster, const server::TokenEntry& token,
                                      std::int64_t local_now_s);

struct NewToken {
    std::string secret;
    server::TokenEntry entry;
    thrift::Confirmation confirmation;
};
/// Generates a token and sends its hash to the cluster.
Result<NewToken> create_token(Session& session, const ClusterTokens& cluster, const std::string& user, int days);

}  // namespace ashlar::cli
