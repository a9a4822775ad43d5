#include "features/feed/feed.h"

#include "features/feed/refused_waits.h"
#include "kit/text.h"

namespace ashlar::feed {
namespace {

/// Followers of change feeds may exceed limits.waits by 5%, and by at least 16 calls, so that watches cannot crowd them
/// out.
constexpr std::size_t followers_part = 20, followers_least = 16;

}  // namespace

Feed::Feed(Parts parts, LogFiles* files)
    : parts_(std::move(parts)),
      send_(
          [this](const port::Turn& turn, NodeId to, const wire::Message& message) { return send(turn, to, message); }),
      logs_(files, parts_.works, parts_.limits, parts_.log, parts_.meter, parts_.run_id),
      waiting_(parts_.meter.metric("ashlar_waiting_clients", "Calls of watchers and followers that are in progress.")),
      refused_(refused_waits(parts_.meter)),
      messages_(parts_.meter.metric("ashlar_feed_messages_total",
                                    "Messages that were sent to other nodes for watches and change feeds, without the "
                                    "reads of keys.")) {
    logs_.open(parts_.agreed());
    update_activity();
}

bool Feed::send(const port::Turn& turn, NodeId to, const wire::Message& message) {
    if (to == parts_.catalogue.self()) {
        hear(turn, to, message);
        return true;
    }
    // A notice without a table ends all of a node's subscriptions, and must not be lost. If the node is down, report a
    // failure, so that the notice is retried until the node returns.
    const auto* notice = wire::get_if<WriteNotice>(message);
    if (notice != nullptr && notice->table.value == 0 && parts_.health.state(to) == PeerState::down) return false;
    if (!turn.effects.send(parts_.members.peer(to, port::Channel::link), port::Channel::link, message)) return false;
    messages_.add();
    return true;
}

void Feed::serve(const port::Turn& turn, tables::ServedTable& table, const port::Request& request) {
    if (request.following->wait.us < 0)
        return refuse_call(turn, request.ticket, fail(Code::invalid_request, "wait_ms must not be negative"));
    const std::size_t calls = watches_.waiting() + followers_.waiting(), most = parts_.limits.waits;
    const std::size_t reserve = std::max(most / followers_part, followers_least);
    if (calls >= (request.call == port::Call::changes ? most + reserve : most)) {
        refused_.add();
        return refuse_call(turn, request.ticket,
                           fail(Code::overloaded, kit::text(calls,
                                                            " watchers and followers are already waiting, which is "
                                                            "the limit (limits.waits)")));
    }
    const Duration wait = std::min(request.following->wait, subscription_time);
    is_stirring_ = true;
    if (request.call == port::Call::changes)
        followers_.serve(turn, table, request, wait);
    else
        watches_.serve(turn, table, request, wait);
}

/// Only a replica records a write in its change log. Writes stored as a fallback node, and data copied ahead of a move
/// during rebalancing, are left out, because the current replicas record them.
void Feed::written(std::span<const Write> batch) {
    for (const Write& write : batch) {
        const EntryKey& key = write.key;
        if (subscriptions_.has_watches()) subscriptions_.notify_watches(key.table, key.token);
        ChangeLog* log = logs_.find(key.table);
        tables::ServedTable* table = log == nullptr ? nullptr : parts_.catalogue.find(key.table);
        if (table == nullptr || !tables::is_owner(table->placement->writers(key.token), parts_.catalogue.self()))
            continue;
        logs_.record(*log, key, parts_.wall);
        subscriptions_.notify_shares(key.table, key.token);
    }
    if (subscriptions_.has_notices() && !is_closed_) is_stirring_ = true;
}

bool Feed::needs_writes(TableId id, const TokenRange& tokens) {
    tables::ServedTable* table = logs_.find(id) == nullptr ? nullptr : parts_.catalogue.find(id);
    if (table == nullptr) return false;
    const Ring& ring = *parts_.catalogue.ring();
    for (std::size_t at = ring.partition_of(tokens.first); at <= ring.partition_of(tokens.last); ++at)
        if (tables::is_owner(table->placement->writers(ring.claims[at].first), parts_.catalogue.self())) return true;
    return false;
}

void Feed::hear(const port::Turn& turn, NodeId from, const wire::Message& message) {
    const Instant now = turn.now.steady;
    if (const auto* request = wire::get_if<LogRequest>(message)) return server_.hear(turn, from, *request);
    if (const auto* response = wire::get_if<LogResponse>(message)) return followers_.hear(now, from, *response);
    if (const auto* response = wire::get_if<WatchResponse>(message)) return watches_.hear(from, *response);
    if (const auto* request = wire::get_if<WatchRequest>(message)) {
        const bool is_subscribed = !is_closed_ && subscriptions_.add_watch(now, from, request->table, request->token);
        update_activity();
        (void)send(turn, from, WatchResponse{request->ref, request->table, request->token, is_subscribed});
    } else if (const auto* notice = wire::get_if<WriteNotice>(message)) {
        if (notice->table.value == 0 || notice->is_for_watch) watches_.hear(now, from, *notice);
        if (!notice->is_for_watch) followers_.hear(now, from, *notice);
    }
}

void Feed::lost(const port::Turn& turn, NodeId peer) {
    subscriptions_.lost(turn.now.steady, peer);
    watches_.hear(turn.now.steady, peer, WriteNotice{});
    followers_.lost(turn.now.steady, peer);
}

void Feed::decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) {
    if (logs_.follow(before, now)) {
        server_.forget_repairs();
        subscriptions_.notify_everyone();
    }
    update_activity();
    watches_.end_all(turn);
    followers_.end_waits(turn);
}

void Feed::disk_is_outdated() {
    logs_.begin_again(parts_.agreed());
    server_.forget_repairs();
    subscriptions_.notify_everyone();
}

void Feed::pump(const port::Turn& turn) {
    is_stirring_ = false;
    subscriptions_.pump(turn);
    watches_.pump(turn);
    followers_.pump(turn);
    logs_.pump(turn, !parts_.health.takes_writes(parts_.catalogue.self()));
    update_activity();
    waiting_.set(static_cast<std::int64_t>(watches_.waiting() + followers_.waiting()));
}

void Feed::close(const port::Turn& turn) {
    is_closed_ = true;
    is_stirring_ = false;
    server_.close();
    watches_.end_all(turn);
    followers_.close(turn);
    subscriptions_.notify_everyone();
    subscriptions_.pump(turn);
}

}  // namespace ashlar::feed
