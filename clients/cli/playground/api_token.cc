#include "playground/api_token.h"

#include <algorithm>

#include "keys/folder_files.h"
#include "output/byte_text.h"
#include "settings/cluster_tokens.h"

namespace ashlar::cli::play {
namespace {

/// Holds the secret between starts, because `env` is rewritten at each one.
constexpr const char* token_file = "token";
constexpr const char* token_user = "playground";

bool is_valid_token(const ClusterTokens& cluster, const std::string& secret) {
    const std::string hash = server::hash_of_token(secret);
    return std::ranges::any_of(cluster.all(), [&](const server::TokenEntry& token) {
        return token.hash == hash && cluster.state_of(token) == TokenState::valid;
    });
}

Result<std::string> kept_or_new_token(const Layout& layout, Session& session) {
    const auto cluster = read_cluster_tokens(session);
    if (!cluster) return cluster.failure();
    if (const auto kept = keys::text_of(layout.directory + "/" + token_file)) {
        std::string secret = kept->substr(0, kept->find('\n'));
        if (is_valid_token(*cluster, secret)) return secret;
    }
    const auto created = create_token(session, *cluster, token_user, token_default_days);
    if (!created) return created.failure();
    return created->secret;
}

}  // namespace

Result<Done> provide_api_token(const Layout& layout, Output& out) {
    const NodePlace& node = layout.nodes.front();
    const auto certificates = operator_keys(layout);
    const Common common{{{node.clients}, "--endpoints", agreement_ms, false, certificates},
                        {{node.admin}, "--admin", agreement_ms, false, certificates}};
    Session session(common, out);
    const auto secret = kept_or_new_token(layout, session);
    if (!secret) return secret.failure();
    auto environment = keys::text_of(layout.directory + "/env");
    if (!environment) return environment.failure();
    *environment += "export ASHLAR_API_URL=" + quoted_word(api_url(layout)) + "\nexport ASHLAR_TOKEN=" + *secret + "\n";
    // A replaced file may inherit its predecessor's mode, so the old `env` is made private first.
    static_cast<void>(::chmod((layout.directory + "/env").c_str(), S_IRUSR | S_IWUSR) == 0);
    const keys::OwnFilesOnly private_files;
    return keys::write_all(layout.directory, {{token_file, *secret + "\n"}, {"env", *environment}});
}

std::string api_url(const Layout& layout) {
    return (layout.keys.empty() ? "http://" : "https://") + layout.nodes.front().api.text();
}

std::string curl_example(const Layout& layout, const std::string& key) {
    return std::string("curl ") + (layout.keys.empty() ? "" : "--cacert \"$PLAYGROUND/keys/authority.crt\" ") +
           "--oauth2-bearer $ASHLAR_TOKEN --json '{\"key\": \"" + key + "\"}' $ASHLAR_API_URL/v1/tables/" + table_name +
           "/get";
}

}  // namespace ashlar::cli::play
