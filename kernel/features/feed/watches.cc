#include "features/feed/watches.h"

#include <algorithm>

#include "kit/bytes.h"
#include "kit/text.h"

namespace ashlar::feed {
namespace {

/// If subscribing at a replica fails, its writes go unnoticed, so watchers are told to read again after one of these
/// pauses. The pause is short if the replica is running, because it still accepts writes, and longer if it is
/// unreachable.
constexpr Duration unsubscribed_replica_pause = seconds(1), absent_replica_pause = seconds(5);
/// After the last client has stopped waiting for a token, its subscriptions are kept this long, because the client is
/// probably reading the key and will wait again.
constexpr Duration unwatched_time = seconds(5);
constexpr std::size_t topics_per_wait = 4;

Result<void> check_watched(const tables::ServedTable& table, const port::Request& request, const port::Limits& limits) {
    const View key = request.item.key;
    if (key.empty()) return fail(Code::invalid_request, "the key is empty; a key must be at least 1 byte long");
    if (key.size() > limits.entry_bytes)
        return fail(Code::invalid_request, kit::text("the key has ", key.size(), " bytes, over the limit of ",
                                                     limits.entry_bytes, " (limits.entry_bytes)"));
    if (!request.following->is_group || !ring::group_of(key, table.separator).empty()) return {};
    if (!table.separator)
        return fail(Code::invalid_request,
                    kit::text("table '", table.table->name,
                              "' has no key groups: watch single keys, or follow its change feed"));
    return fail(Code::invalid_request,
                kit::text("the prefix does not lie within one key group: it must contain the table's separator, ",
                          table.table->group_by, ", but not begin with it"));
}

}  // namespace

void Watches::serve(const port::Turn& turn, tables::ServedTable& table, const port::Request& request, Duration wait) {
    if (auto good = check_watched(table, request, parts_.limits); !good)
        return refuse_call(turn, request.ticket, good.error());
    const Key key{table.table->id, ring::token_of(parts_.partitioner, request.item.key, table.separator)};
    if (topics_.size() >= topics_per_wait * parts_.limits.waits && !topics_.contains(key))
        return refuse_call(turn, request.ticket,
                           fail(Code::overloaded, kit::text(topics_.size(), " keys are being watched (limits.waits)")));
    const View mark = request.following->position.value_or(View());
    Topic& topic = topics_[key];
    topic.waiters.push_back({request.ticket,
                             mark.size() == sizeof topic.mark ? kit::load<std::uint64_t>(mark.data()) : 0,
                             turn.now.steady + wait});
    ++waiting_;
    if (topic.expires <= turn.now.steady) begin_round(turn, key, topic);
    look_at(turn.now.steady, key, topic);
}

/// Subscribes again at the replicas that have reported a write or, once the subscriptions have expired, at all of them.
void Watches::begin_round(const port::Turn& turn, const Key& key, Topic& topic) {
    const Instant now = turn.now.steady;
    if (topic.expires <= now) {
        const Walk& walk = parts_.catalogue.at(key.first).placement->writers(key.second);
        topic.replicas.clear();
        for (std::uint32_t i = 0; i < walk.owners; ++i) topic.replicas.push_back({walk.nodes[i]});
        topic.expires = now + subscription_time;
    }
    topic.mark = parts_.run_id + ++rounds_;
    topic.asked_until = now + response_time_most;
    topic.wakes_at = port::never;
    for (Replica& replica : topic.replicas) {
        if (replica.state != Replica::State::notified) continue;
        replica.state = Replica::State::asked;
        if (parts_.health.state(replica.node) != PeerState::down &&
            send_(turn, replica.node, WatchRequest{{topic.mark}, key.first, key.second}))
            continue;
        replica.state = Replica::State::absent;
        topic.expires = std::min(topic.expires, now + absent_replica_pause);
    }
}

void Watches::hear(NodeId from, const WatchResponse& response) {
    const auto found = topics_.find({response.table, response.token});
    if (found == topics_.end() || found->second.mark != response.ref.value) return;
    Topic& topic = found->second;
    const auto replica = std::ranges::find(topic.replicas, from, &Replica::node);
    if (replica == topic.replicas.end() || replica->state != Replica::State::asked) return;
    replica->state = response.is_subscribed ? Replica::State::subscribed : Replica::State::absent;
    if (!response.is_subscribed)
        topic.expires = std::min(topic.expires, topic.asked_until + unsubscribed_replica_pause);
    look_at(Instant{0}, found->first, topic);
}

void Watches::notify(Instant now, NodeId from, const Key& key, Topic& topic) {
    const auto replica = std::ranges::find(topic.replicas, from, &Replica::node);
    if (replica == topic.replicas.end() || replica->state == Replica::State::absent) return;
    // If the connection fails before the replica has confirmed the subscription, the clients are not woken. Otherwise a
    // replica that fails at every attempt would wake them constantly.
    if (replica->state == Replica::State::asked) {
        replica->state = Replica::State::absent;
        topic.expires = std::min(topic.expires, now + unsubscribed_replica_pause);
        return look_at(now, key, topic);
    }
    replica->state = Replica::State::notified;
    topic.wakes_at = std::min(topic.wakes_at, now + gather_time);
    look_at(topic.wakes_at, key, topic);
}

void Watches::hear(Instant now, NodeId from, const WriteNotice& notice) {
    if (notice.table.value == 0) {
        for (auto& [key, topic] : topics_) notify(now, from, key, topic);
    } else if (const auto found = topics_.find({notice.table, notice.tokens.first}); found != topics_.end()) {
        notify(now, from, found->first, found->second);
    }
}

void Watches::answer(const port::Turn& turn, port::Ticket ticket, std::uint64_t mark, bool has_changed) {
    Bytes bytes;
    kit::Writer(bytes).u64(mark);
    port::Followed followed;
    followed.position = bytes;
    followed.has_changed = has_changed;
    port::Reply reply;
    reply.call = port::Call::wait_for_write;
    reply.followed = &followed;
    --waiting_;
    turn.effects.reply(ticket, reply);
}

void Watches::advance(const port::Turn& turn, const Key& key, Topic& topic) {
    const Instant now = turn.now.steady;
    for (Replica& replica : topic.replicas) {
        if (replica.state != Replica::State::asked) continue;
        if (now < topic.asked_until) return look_at(topic.asked_until, key, topic);
        replica.state = Replica::State::absent;
        topic.expires = std::min(topic.expires, now + absent_replica_pause);
    }
    const Instant next_round = std::min(topic.wakes_at, topic.expires);
    Instant next = next_round;
    if (!topic.waiters.empty()) topic.used_at = now;
    std::erase_if(topic.waiters, [&](const Waiter& waiter) {
        const bool has_changed = waiter.mark != topic.mark;
        const bool is_over = has_changed || (waiter.until <= now && now < next_round);
        if (is_over) answer(turn, waiter.ticket, topic.mark, has_changed);
        if (!is_over) next = std::min(next, waiter.until);
        return is_over;
    });
    if (topic.waiters.empty()) {
        if (now < topic.used_at + unwatched_time) return look_at(topic.used_at + unwatched_time, key, topic);
        topics_.erase(key);
        return;
    }
    if (next_round <= now) begin_round(turn, key, topic);
    look_at(next, key, topic);
}

/// Makes sure that advance() is called for the topic no later than `when`.
void Watches::look_at(Instant when, const Key& key, Topic& topic) {
    if (topic.timer <= when) return;
    timers_.erase({topic.timer, key});
    topic.timer = when;
    timers_.insert({when, key});
}

void Watches::pump(const port::Turn& turn) {
    while (due() <= turn.now.steady) {
        const Key key = timers_.extract(timers_.begin()).value().second;
        Topic& topic = topics_.at(key);
        topic.timer = port::never;
        advance(turn, key, topic);
    }
}

void Watches::end_all(const port::Turn& turn) {
    // The clients get a mark that matches no round of subscriptions, so that their next wait subscribes afresh.
    const std::uint64_t unknown = parts_.run_id;
    for (const auto& [key, topic] : std::exchange(topics_, {}))
        for (const Waiter& waiter : topic.waiters) answer(turn, waiter.ticket, unknown, true);
    timers_.clear();
}

}  // namespace ashlar::feed
