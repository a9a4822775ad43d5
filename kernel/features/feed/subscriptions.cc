#include "features/feed/subscriptions.h"

#include <algorithm>

namespace ashlar::feed {
namespace {

constexpr Duration subscription_margin = seconds(10);
constexpr Duration reset_pause = milliseconds(500);
constexpr std::size_t subscriptions_most = 200'000;
/// The most subscriptions to token ranges of one table, because every write to the table is compared with all of them.
constexpr std::size_t share_subscriptions_most = 1024;

}  // namespace

bool Subscriptions::add(Instant now, NodeId node, const TokenRange& tokens, List& list) {
    const Instant until = now + subscription_time + subscription_margin;
    const auto known =
        std::ranges::find_if(list, [&](const Subscription& one) { return one.node == node && one.tokens == tokens; });
    if (known != list.end()) {
        known->until = until;
    } else {
        if (list.size() >= share_subscriptions_most) return false;
        list.push_back({node, tokens, until});
        ++count_;
    }
    subscribers_[node] = until;
    return true;
}

bool Subscriptions::add_watch(Instant now, NodeId node, TableId table, Token token) {
    return count_ < subscriptions_most && add(now, node, {token, token}, watches_[{table, token}]);
}

bool Subscriptions::add_share(Instant now, NodeId node, TableId table, const TokenRange& tokens) {
    return count_ < subscriptions_most && add(now, node, tokens, shares_[table]);
}

void Subscriptions::notify_watches(TableId table, Token token) {
    const auto found = watches_.find({table, token});
    if (found == watches_.end()) return;
    for (const Subscription& one : found->second) notices_.push_back({one.node, {table, one.tokens, true}});
    count_ -= found->second.size();
    watches_.erase(found);
}

void Subscriptions::notify_shares(TableId table, Token token) {
    const auto found = shares_.find(table);
    if (found == shares_.end()) return;
    count_ -= std::erase_if(found->second, [&](const Subscription& one) {
        if (one.tokens.holds(token)) notices_.push_back({one.node, {table, one.tokens, false}});
        return one.tokens.holds(token);
    });
    if (found->second.empty()) shares_.erase(found);
}

void Subscriptions::notify_everyone() {
    for (const auto& [node, until] : subscribers_) notices_.push_back({node, {}});
    watches_.clear();
    shares_.clear();
    count_ = 0;
}

void Subscriptions::lost(Instant now, NodeId node) {
    if (const auto found = subscribers_.find(node); found != subscribers_.end() && now < found->second)
        resets_.try_emplace(node, now + reset_pause);
}

void Subscriptions::drop_expired(Instant now) {
    const auto drop_from = [&](auto& lists) {
        for (auto& [what, list] : lists)
            count_ -= std::erase_if(list, [now](const Subscription& one) { return one.until <= now; });
        std::erase_if(lists, [](const auto& entry) { return entry.second.empty(); });
    };
    drop_from(watches_);
    drop_from(shares_);
    std::erase_if(subscribers_, [now](const auto& one) { return one.second <= now; });
}

void Subscriptions::pump(const port::Turn& turn) {
    const Instant now = turn.now.steady;
    std::erase_if(resets_, [&](const auto& reset) {
        if (reset.second <= now) notices_.push_back({reset.first, {}});
        return reset.second <= now;
    });
    for (const auto& [node, notice] : std::exchange(notices_, {}))
        if (!send_(turn, node, notice)) lost(now, node);
    if (now < next_expiry_) return;
    next_expiry_ = now + subscription_margin;
    drop_expired(now);
}

Instant Subscriptions::due() const {
    Instant first = notices_.empty() ? port::never : Instant{0};
    for (const auto& [node, at] : resets_) first = std::min(first, at);
    return first;
}

}  // namespace ashlar::feed
