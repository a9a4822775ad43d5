#include "settings/cluster_tokens.h"

#include <algorithm>
#include <ctime>

#include "kit/setting_text.h"
#include "output/byte_text.h"
#include "setting_facts.h"

namespace ashlar::cli {
namespace {

constexpr std::int64_t token_day_s = 86'400;
/// An expired token stays in the list this long, so that a client that still uses it is told why it is rejected.
constexpr std::int64_t expired_token_kept_s = 30 * token_day_s;

}  // namespace

TokenState ClusterTokens::state_of(const server::TokenEntry& token) const {
    if (revocations.has({token.user, token.id(), {}})) return TokenState::revoked;
    return token.expires_s <= now_s ? TokenState::expired : TokenState::valid;
}

Result<ClusterTokens> read_cluster_tokens(Session& session) {
    const auto cluster = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::describe_cluster);
    if (!cluster) return cluster.failure();
    return ClusterTokens{settings_of(*cluster), cluster->clock_us / 1'000'000};
}

Result<std::string> edit_adding_token(const ClusterTokens& cluster, const server::TokenEntry& token,
                                      std::int64_t local_now_s) {
    const std::size_t most = kit::setting_named(kit::cluster_settings, "tokens")->most;
    std::size_t count = cluster.settings.tokens.size();
    const std::int64_t removed_until_s =
        std::min(cluster.now_s, local_now_s) - (count < most ? expired_token_kept_s : 0);
    std::string edit = "+" + token.text();
    for (const server::TokenEntry& old : cluster.all()) {
        if (old.expires_s > removed_until_s) continue;
        edit += ",-" + old.text();
        --count;
    }
    if (count < most) return edit;
    return failed(kit::text("the cluster already has ", most,
                            " tokens, which is the limit: revoke some that `ashlar token list` shows"));
}

Result<NewToken> create_token(Session& session, const ClusterTokens& cluster, const std::string& user, int days) {
    auto secret = server::new_token_secret();
    if (!secret) return failed(secret.error().detail);
    const server::TokenEntry entry{server::hash_of_token(*secret), cluster.now_s + days * token_day_s, user};
    if (cluster.state_of(entry) == TokenState::revoked)
        return failed("the user '" + escape(user) +
                      "' has been revoked by name, so its tokens would be rejected: choose another user name");
    const auto edit = edit_adding_token(cluster, entry, std::time(nullptr));
    if (!edit) return edit.failure();
    thrift::SetClusterRequest request;
    request.settings = facts_of({{"tokens", *edit}});
    const auto answer = set_cluster(session, request);
    if (answer) return NewToken{std::move(*secret), entry, answer->confirmation};
    Failure why = answer.failure();
    if (why.exit == Exit::few_replicas || why.exit == Exit::unreachable)
        why.sentence += ". If `ashlar token list` later shows the token " + entry.id() +
                        ", revoke it, because its secret has been discarded";
    return why;
}

}  // namespace ashlar::cli
