// Serves wait_for_write. Event loop only.
//
// For each watched token, this node subscribes at the token's replicas, however many clients watch it. A *mark*
// identifies one round of such subscriptions, and clients get it only when the round is complete. Every write that a
// replica stores afterwards causes a notice, which begins the next round. A client that reads after it has received a
// mark, and then waits with that mark, therefore misses no write.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "features/feed/parts.h"

namespace ashlar::feed {

class Watches {
public:
    Watches(const Parts& parts, const Send& send) : parts_(parts), send_(send) {}

    void serve(const port::Turn& turn, tables::ServedTable& table, const port::Request& request, Duration wait);
    void hear(NodeId from, const WatchResponse& response);
    /// Handles a replica's notice of a write. A notice without a table is also used to report a lost connection.
    void hear(Instant now, NodeId from, const WriteNotice& notice);
    /// Ends all waits, so that the clients read again and are checked against the current cluster metadata.
    void end_all(const port::Turn& turn);

    void pump(const port::Turn& turn);
    Instant due() const { return timers_.empty() ? port::never : timers_.begin()->first; }
    std::size_t waiting() const { return waiting_; }

private:
    using Key = std::pair<TableId, Token>;
    struct Replica {
        enum class State : std::uint8_t { asked, subscribed, notified, absent };
        NodeId node;
        State state = State::notified;
    };
    struct Waiter {
        port::Ticket ticket;
        std::uint64_t mark = 0;
        Instant until;
    };
    struct Topic {
        std::uint64_t mark = 0;
        std::vector<Replica> replicas;
        std::vector<Waiter> waiters;
        Instant asked_until{0};          ///< Replicas that have not responded by then count as absent.
        Instant wakes_at = port::never;  ///< When the watchers are woken, after a replica has reported a write.
        Instant expires{0};              ///< When the subscriptions at all replicas must be renewed.
        Instant used_at{0};
        Instant timer = port::never;
    };
    void begin_round(const port::Turn& turn, const Key& key, Topic& topic);
    void advance(const port::Turn& turn, const Key& key, Topic& topic);
    void answer(const port::Turn& turn, port::Ticket ticket, std::uint64_t mark, bool has_changed);
    void notify(Instant now, NodeId from, const Key& key, Topic& topic);
    void look_at(Instant when, const Key& key, Topic& topic);

    const Parts& parts_;
    const Send& send_;
    std::map<Key, Topic> topics_;
    std::set<std::pair<Instant, Key>> timers_;
    std::uint64_t rounds_ = 0;
    std::size_t waiting_ = 0;
};

}  // namespace ashlar::feed
