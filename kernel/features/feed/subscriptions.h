// The nodes that want a notice of this replica's next write to a watched token or a followed range. Event loop only.
//
// A subscription ends with its first notice, so a replica sends no further messages unless the subscriber renews it.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "features/feed/parts.h"

namespace ashlar::feed {

class Subscriptions {
public:
    explicit Subscriptions(const Send& send) : send_(send) {}

    // These two functions return false if there are too many subscriptions.
    bool add_watch(Instant now, NodeId node, TableId table, Token token);
    bool add_share(Instant now, NodeId node, TableId table, const TokenRange& tokens);

    bool has_watches() const { return !watches_.empty(); }
    // These functions queue the notices, which pump() sends.
    void notify_watches(TableId table, Token token);
    void notify_shares(TableId table, Token token);
    void notify_everyone();
    /// Handles a lost connection. A notice may have been lost, so the node is told that all its subscriptions ended.
    void lost(Instant now, NodeId node);

    bool has_notices() const { return !notices_.empty(); }
    void pump(const port::Turn& turn);
    Instant due() const;

private:
    struct Subscription {
        NodeId node;
        TokenRange tokens;
        Instant until;
    };
    using List = std::vector<Subscription>;
    bool add(Instant now, NodeId node, const TokenRange& tokens, List& list);
    void drop_expired(Instant now);

    const Send& send_;
    std::map<std::pair<TableId, Token>, List> watches_;
    std::map<TableId, List> shares_;
    std::size_t count_ = 0;
    std::map<NodeId, Instant> subscribers_;  ///< Until when each node may rely on a subscription.
    std::vector<std::pair<NodeId, WriteNotice>> notices_;
    std::map<NodeId, Instant> resets_;  ///< When to tell a node that all its subscriptions have ended.
    Instant next_expiry_{0};
};

}  // namespace ashlar::feed
