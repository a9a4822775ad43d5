#include "server/tokens/expiry_warnings.h"

#include <algorithm>
#include <map>
#include <utility>

#include "kit/revocation.h"
#include "server/tokens/token_entry.h"

namespace ashlar::server {
namespace {

constexpr std::int64_t expiry_day_s = 86'400;
constexpr std::int64_t warned_before_expiry_s = 30 * expiry_day_s, warned_after_expiry_s = 7 * expiry_day_s;
constexpr std::size_t expiry_warnings_max = 5;

std::string token_expiry_words(std::int64_t left_s) {
    if (left_s <= 0) return "has expired";
    if (left_s <= expiry_day_s) return "expires within a day";
    return kit::text("expires within ", (left_s + expiry_day_s - 1) / expiry_day_s, " days");
}

}  // namespace

std::vector<std::string> token_expiry_warnings(const kit::ClusterSettings& settings, WallTime now) {
    if (settings.tokens.empty()) return {};
    const kit::Revocations revoked(settings.revoked);
    std::map<std::string, std::int64_t> last_expiry_s;
    for (const TokenEntry& token : parse_tokens(settings.tokens))
        if (!revoked.has({token.user, token.id(), {}}))
            last_expiry_s[token.user] = std::max(last_expiry_s[token.user], token.expires_s);

    std::vector<std::pair<std::int64_t, std::string>> due;  // The seconds that are left, and the user.
    for (const auto& [user, expires_s] : last_expiry_s) {
        const std::int64_t left_s = expires_s - now.us / 1'000'000;
        if (-warned_after_expiry_s < left_s && left_s <= warned_before_expiry_s) due.emplace_back(left_s, user);
    }
    std::ranges::sort(due);

    std::vector<std::string> out;
    for (const auto& [left_s, user] : due) {
        if (out.size() == expiry_warnings_max) {
            out.push_back(kit::text("tokens have expired or will soon expire for ", due.size(),
                                    " users in all: see `ashlar token list`"));
            break;
        }
        out.push_back(kit::text("the last token of ", kit::quoted_name(user), " ", token_expiry_words(left_s),
                                ": create a new one with `ashlar token create`, or revoke it if it is no longer used"));
    }
    return out;
}

}  // namespace ashlar::server
