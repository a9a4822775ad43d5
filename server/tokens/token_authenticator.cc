#include "server/tokens/token_authenticator.h"

#include <algorithm>
#include <utility>

namespace ashlar::server {
namespace {

constexpr View new_token_advice = "An administrator can create a token with `ashlar token create USER`";

WallTime expiry_of_token(const TokenEntry& token) {
    return WallTime{token.expires_s * 1'000'000};
}

/// Returns the user of a token. The token's ID acts as a serial number, so that revocations apply to it.
port::User user_of_token(const TokenEntry& token, const std::string& address) {
    return port::User{{token.user, token.id(), {}, {}, {}, true}, address, false, expiry_of_token(token)};
}

bool is_user_of_token(const port::User& user, const TokenEntry& token) {
    return user.certificate.is_token && View(token.hash).substr(0, token_id_digits) == user.certificate.serial &&
           user.name() == token.user && user.expires == expiry_of_token(token);
}

}  // namespace

TokenAuthenticator::TokenAuthenticator(access::Guard& guard, Meter& meter)
    : guard_(guard),
      refusals_(meter.metric("ashlar_token_refusals_total",
                             "HTTP API requests rejected because of a missing, unknown, expired or revoked token.")) {}

Result<void> TokenAuthenticator::authenticate(const Now& now, View secret, port::User& user) {
    if (secret.empty()) {
        refusals_.add();
        return fail(Code::not_authorized,
                    kit::text("this request needs the header `Authorization: Bearer TOKEN`. ", new_token_advice));
    }
    if (guard_.agreed().epoch().value == 0)
        return fail(Code::unavailable, "this node has not joined a cluster yet: `ashlar status` shows why");
    if (!is_token_secret(secret))
        return refuse(now, port::User{{}, user.address}, "the token is malformed",
                      "A token is ashlar_ followed by 64 hexadecimal digits");

    const std::string hash = hash_of_token(secret);
    const std::optional<TokenEntry> token = find_token(entries(), hash);
    if (!token) {
        // `ashlar token revoke` removes the entry, so only the token's ID is still known.
        const port::User unknown = user_of_token({hash, 0, {}}, user.address);
        return refuse(
            now, unknown,
            is_revoked(unknown) ? unknown.certificate.label() + " has been revoked" : "the token is not known",
            new_token_advice);
    }

    std::optional<port::User> changed;
    if (!is_user_of_token(user, *token)) changed = user_of_token(*token, user.address);
    const port::User& holder = changed ? *changed : user;
    if (is_revoked(holder))
        return refuse(now, holder, holder.certificate.label() + " or its user has been revoked", new_token_advice);
    if (holder.expires <= now.wall)
        return refuse(now, holder, holder.certificate.label() + " has expired", new_token_advice);
    if (changed) {
        changed->library = user.library;
        user = std::move(*changed);
        guard_.connected(now, user);
    }
    count_request(hash);
    return {};
}

bool TokenAuthenticator::is_still_valid(const Now& now, const port::User& user) const {
    const std::string& id = user.certificate.serial;
    const auto at = std::ranges::lower_bound(entries(), id);
    return at != entries().end() && at->starts_with(id) && now.wall < user.expires && !is_revoked(user);
}

bool TokenAuthenticator::is_unknown(View secret) const {
    if (!is_token_secret(secret)) return false;
    const std::string hash = hash_of_token(secret);
    return !find_token(entries(), hash) && !is_revoked(user_of_token({hash, 0, {}}, {}));
}

bool TokenAuthenticator::is_revoked(const port::User& user) const {
    return !guard_.allows(user, kit::right::none, nullptr);
}

Error TokenAuthenticator::refuse(const Now& now, const port::User& user, const std::string& reason, View advice) {
    refusals_.add();
    guard_.audit().refused(now.steady, user, reason);
    return fail(Code::not_authorized, kit::text(reason, ". ", advice));
}

void TokenAuthenticator::count_request(const std::string& hash) {
    const auto [at, is_first] = requests_.try_emplace(hash, 0);
    ++at->second;
    if (is_first && requests_.size() > entries().size())
        std::erase_if(requests_, [this](const auto& one) { return !find_token(entries(), one.first); });
}

std::vector<TokenUse> TokenAuthenticator::uses() const {
    std::vector<TokenUse> out;
    for (TokenEntry& token : parse_tokens(entries())) {
        // Of several entries with one hash, only the first is ever found.
        if (!out.empty() && out.back().token.hash == token.hash) continue;
        const auto counted = requests_.find(token.hash);
        out.push_back({std::move(token), counted == requests_.end() ? 0 : counted->second});
    }
    return out;
}

}  // namespace ashlar::server
