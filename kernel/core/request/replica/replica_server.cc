#include "request/replica/replica_server.h"

#include <algorithm>

#include "kit/checksum.h"
#include "kit/entry_access.h"
#include "kit/hash.h"
#include "kit/text.h"
#include "request/replica/send_queue_rules.h"
#include "tables/replica_selection.h"
#include "wire/frame.h"

namespace ashlar::request {
namespace {

constexpr const char* received_copies_help =
    "Copies of new writes that this node received as a future replica of their keys, by result.";

/// Fails if one key's entry of this size is too large for a response.
Result<void> check_travels(std::uint64_t bytes) {
    if (bytes <= wire::entry_bytes_max) return {};
    return fail(Code::invalid_request, kit::text("the key and its siblings exceed the ", wire::entry_bytes_max,
                                                 " bytes that can be sent between nodes: read the key directly from a "
                                                 "replica at consistency level one, and resolve its siblings"));
}

}  // namespace

ReplicaServer::ReplicaServer(tables::Catalogue& catalogue, const tables::EpochFence& fence, StorageEngine& engine,
                             port::Works& works, RangeReader& ranges, tables::GroupCommit& syncs,
                             member::Members& members, tables::HintStore& hints, tables::HybridClock& stamps,
                             RequestMemory& requests, MemoryPools& memory, const port::Limits& limits, Meter& meter)
    : catalogue_(catalogue),
      fence_(fence),
      engine_(engine),
      ranges_(ranges),
      syncs_(syncs),
      members_(members),
      entries_(catalogue, stamps),
      requests_(requests),
      limits_(limits),
      served_(meter.metric(R"(ashlar_replica_requests_total{result="ok"})",
                           "Requests from other nodes to this replica, by result.", "replica_asks_served")),
      refused_(meter.metric(R"(ashlar_replica_requests_total{result="refused"})",
                            "Requests from other nodes to this replica, by result.", "replica_asks_refused")),
      relayed_(meter.metric("ashlar_relayed_writes_total",
                            "Writes from other data centres that this node relayed to local replicas.",
                            "replica_writes_relayed")),
      stored_copies_(meter.metric(R"(ashlar_early_copies_received_total{result="stored"})", received_copies_help)),
      dropped_copies_(meter.metric(R"(ashlar_early_copies_received_total{result="dropped"})", received_copies_help)),
      replica_(engine, works, syncs, hints, memory, *this),
      memory_(memory) {}

Result<void> ReplicaServer::admit(TableId table) const {
    if (closed_) return fail(Code::closed, "this node is stopping");
    if (shares_.admits(table, 1, asked_.used(), limits_.requests_in_flight)) return {};
    if (const tables::ServedTable* served = catalogue_.find(table);
        served != nullptr && asked_.used() < limits_.requests_in_flight)
        return shares_.refusal(table, served->table->name, limits_.requests_in_flight);
    return fail(
        Code::overloaded,
        kit::text(asked_.used(), " requests from other nodes are already in flight (limits.requests_in_flight)"));
}

Result<tables::ServedTable*> ReplicaServer::admit(const port::Turn& turn, NodeId from, Epoch epoch, TableId table,
                                                  const TokenRange& tokens) const {
    if (auto room = admit(table); !room) return room.error();
    return fence_.admit(turn, from, epoch, table, tokens);
}

base::SlotId ReplicaServer::remember(const port::Turn& turn, Kind kind, TableId table, NodeId from, wire::Ref ref,
                                     Duration left) {
    base::SlotId id = asked_.take();
    Asked& asked = asked_.at(id);
    asked = Asked{from, ref, table, kind, false, turn.now.steady + left, {}};
    shares_.add(table);
    asked.waits.begin_heard(turn);
    return id;
}

void ReplicaServer::hear(const port::Turn& turn, NodeId from, const wire::ReadRequest& ask) {
    auto table = admit(turn, from, ask.epoch, ask.key.table, TokenRange{ask.key.token, ask.key.token});
    if (!table) {
        wire::ReadResponse answer;
        answer.ref = ask.ref;
        answer.fault = wire::Fault::of(table.error());
        refused_.add();
        return send_to_peer(turn, from, port::Channel::link, answer);
    }
    base::SlotId id = remember(turn, Kind::read, ask.key.table, from, ask.ref, ask.left);
    Asked& asked = asked_.at(id);
    asked.digest = ask.digest;
    if (ask.checks_retry)
        asked.may_have_seen = requests_.may_have_seen({ask.request, ask.key.table, kit::hash64(ask.key.key)},
                                                      Instant{turn.now.steady.us - ask.request_age.us});
    const bool complete = catalogue_.answers_for(**table, TokenRange{ask.key.token, ask.key.token});
    catalogue_.loads().read(ask.key);
    if (auto answer =
            replica_.read(turn, LocalRead{id, ask.key, true, complete, asked.until, catalogue_.may_be_stale()}))
        read_done(turn, id, *answer);
}

bool ReplicaServer::hear(const port::Turn& turn, NodeId from, const wire::WriteRequest& ask) {
    if (ask.is_early_copy) [[unlikely]]
        return hear_early_copy(turn, from, ask);
    auto table = admit(turn, from, ask.epoch, ask.key.table, TokenRange{ask.key.token, ask.key.token});
    Result<void> fit;
    if (!table)
        fit = table.error();
    else
        fit = entries_.check(turn, **table, ask.entry);
    base::SlotId id = remember(turn, Kind::write, ask.key.table, from, ask.ref, ask.left);
    if (!fit) {
        write_done(turn, id, LocalWriteResult{false, fit.error(), false});
        return false;
    }
    catalogue_.loads().write(ask.key, ask.entry.size());
    keep(turn, **table, LocalWrite{id, ask.key, ask.entry, ask.sync, ask.absent});
    return true;
}

bool ReplicaServer::hear_early_copy(const port::Turn& turn, NodeId from, const wire::WriteRequest& copy) {
    const EntryKey& key = copy.key;
    const auto table = admit(turn, from, copy.epoch, key.table, TokenRange{key.token, key.token});
    const bool is_admitted = table && entries_.check(turn, **table, copy.entry);
    // Leftover data is cleaned up once after each change of the ring, so a copy that was stored for a cancelled plan
    // would stay and block tombstone purges. While the engine is slowing clients down, it is kept for their writes.
    const bool is_wanted = is_admitted &&
                           std::ranges::count((*table)->placement->holders(key.token), catalogue_.self()) != 0 &&
                           !(syncs_.delays_writes() && waiting() != 0);
    const Write write{key, copy.entry};
    const bool is_stored = is_wanted && engine_.apply(std::span<const Write>(&write, 1));
    if (is_stored) syncs_.note(turn, Sync::interval);
    (is_stored ? stored_copies_ : dropped_copies_).add();
    return is_admitted;
}

void ReplicaServer::keep(const port::Turn& turn, const tables::ServedTable& table, const LocalWrite& ask) {
    const auto answer = replica_.write(turn, ask);
    // A fallback node does not remember request IDs: it deletes the entry with the hint, so it cannot answer a retry.
    if ((!answer || answer->ok) && ask.absent.value == 0) remember_request_ids(turn, table, ask.key, ask.entry);
    if (answer) write_done(turn, ask.name, *answer);
}

/// Remembers the request IDs in the entry, so that this node recognises a retry (request/versions/recent_requests.h).
void ReplicaServer::remember_request_ids(const port::Turn& turn, const tables::ServedTable& table, const EntryKey& key,
                                         View entry) {
    // A CRDT operation is retried only at its coordinator. The other writes of such a table have request records.
    const bool needs_record = table.resolver.has_operations();
    if ((needs_record && !kit::has_records(entry)) || !kit::stores_request_id(entry)) return;
    const Reading* reading = entries_.read_checked(turn, table, entry);
    if (reading == nullptr) return;
    for (const Version& version : reading->versions) {
        const bool is_value = version.kind == VersionKind::value;
        const bool has_expired = !is_value && version.expires.us != 0;
        if (!version.request.given() || is_drawn(version.request) || has_expired) continue;
        if (needs_record &&
            !tables::RequestRecords(entry).has(tables::fingerprint_of(version.request, !is_value, version.value)))
            continue;
        const std::uint64_t what = is_value ? kit::hash64(version.value) : RecentRequests::removal;
        requests_.replicated.add(RecentRequests::Name{version.request, key.table, kit::hash64(key.key)},
                                 {0, version.dot, {}, true, version.wall, what}, turn.now.steady);
    }
}

/// Stores a write and relays it to other replicas. If relaying fails, the coordinator later writes to them directly.
void ReplicaServer::hear(const port::Turn& turn, NodeId from, const wire::RelayRequest& ask) {
    const NodeId origin = ask.origin.value != 0 ? ask.origin : from;
    if (!hear(turn, origin, ask.write)) return;
    for (const wire::Onward& onward : ask.onward) {
        if (onward.node == catalogue_.self()) continue;
        wire::RelayRequest handed{ask.write, origin, {}};
        handed.write.absent = onward.absent;
        if (turn.effects.send(members_.peer(onward.node, port::Channel::link), port::Channel::link, handed))
            relayed_.add();
    }
}

void ReplicaServer::hear(const port::Turn& turn, NodeId from, const wire::ScanRequest& ask) {
    auto table = admit(turn, from, ask.epoch, ask.table, ask.tokens);
    const std::uint32_t bytes = std::min(ask.bytes_max, limits_.page_bytes);
    Reservation room = memory_.replica_scans.take(ask.table, bytes);
    if (table && !room.given())
        table = fail(Code::overloaded, "a replica has no memory left for scans from other nodes (limits.scan_bytes)");
    if (!table) {
        wire::ScanResponse answer;
        answer.ref = ask.ref;
        answer.fault = wire::Fault::of(table.error());
        refused_.add();
        return send_to_peer(turn, from, port::Channel::link, answer);
    }
    RangeQuery query{{ask.tokens, ask.table, ask.reverse, ask.resume, ask.after_token, ask.table, Bytes(ask.after_key)},
                     std::min(ask.entries_max, limits_.page_entries),
                     bytes,
                     ask.list,
                     Bytes(ask.stop),
                     ask.list && ask.digest};
    const ScanAsked scan{from,
                         ask.ref,
                         ask.table,
                         ask.list,
                         query.only_digest,
                         catalogue_.answers_for(**table, ask.tokens),
                         catalogue_.may_be_stale()};
    if (const std::optional<RangePart> part = read_list_now(engine_, query)) {
        Waits waits;
        waits.begin_heard(turn);
        return scan_done(turn, scan, *part, {}, waits);
    }
    base::SlotId id = remember(turn, Kind::scan, ask.table, from, ask.ref, ask.left);
    asked_.at(id).room = std::move(room);
    ranges_.start(turn, std::move(query), asked_.at(id).until,
                  [this, id, scan](const port::Turn& later, const Result<void>& outcome, const RangePart& part) {
                      Asked asked = std::move(asked_.at(id));
                      shares_.remove(asked.table);
                      asked_.give_back(id);
                      asked.waits.note_since_last(later, wire::WaitCause::disk);
                      if (later.now.steady <= asked.until) scan_done(later, scan, part, outcome, asked.waits);
                  });
}

void ReplicaServer::scan_done(const port::Turn& turn, const ScanAsked& scan, const RangePart& part,
                              Result<void> outcome, const Waits& waits) {
    wire::ScanResponse answer;
    answer.ref = scan.ref;
    answer.waited = waits.account(turn);
    const std::vector<wire::ScanLine>& lines = part.lines;
    if (outcome && lines.size() == 1) outcome = check_travels(lines[0].key.size() + lines[0].entry.size());
    if (!outcome) {
        answer.fault = wire::Fault::of(outcome.error());
    } else if (scan.digest) {
        answer.digest = part.digest();
    } else {
        answer.lines = lines;
    }
    if (scan.is_list && !lines.empty()) catalogue_.count_list({lines.front().token, scan.table, lines.front().key});
    answer.more = part.more;
    answer.complete = scan.complete;
    answer.returned = scan.returned;
    (outcome ? served_ : refused_).add();
    send_to_peer(turn, scan.from, port::Channel::link, answer);
}

Result<tables::ServedTable*> ReplicaServer::admit(const port::Turn&, NodeId from, const wire::PushHint& hint) const {
    // Rejects hints from a node that has left the ring. Tombstones are purged without waiting for such a node, so its
    // hints could bring deleted values back.
    if (catalogue_.ring()->member(from) == nullptr)
        return fail(Code::not_authorized, "hint from a node that is not in the ring");
    if (auto room = admit(hint.key.table); !room) return room.error();
    tables::ServedTable* table = catalogue_.find(hint.key.table);
    if (table == nullptr)
        return fail(Code::not_found, kit::text("there is no table ", hint.key.table.value, " in this epoch"));
    // The partition has moved away, so a copy here would never be read. The sender looks up the current replicas.
    if (std::ranges::count(table->placement->holders(hint.key.token, true), catalogue_.self()) == 0)
        return fail(Code::conflict, "this node is not a replica of the key");
    // This node may already have handed its data to the new replicas, so a late hint stored here could be lost.
    if ((table->placement->sides(hint.key.token, catalogue_.self()) & ring::wanted_side) == 0)
        return fail(Code::conflict, "this node is handing the key over to its new replicas");
    return table;
}

void ReplicaServer::hear(const port::Turn& turn, NodeId from, const wire::PushHint& hint) {
    auto table = admit(turn, from, hint);
    const Result<void> fit = table ? entries_.check(turn, **table, hint.entry) : Result<void>(table.error());
    base::SlotId id = remember(turn, Kind::hint, hint.key.table, from, hint.ref, Duration{0});
    if (!fit) return write_done(turn, id, LocalWriteResult{false, fit.error(), false});
    // The sender deletes the hint after the acknowledgement, so the entry must be synced first.
    LocalWrite write{id, hint.key, hint.entry, Sync::always, {}};
    write.is_handoff = true;
    keep(turn, **table, write);
}

void ReplicaServer::read_done(const port::Turn& turn, base::SlotId name, const LocalReadResult& read) {
    Asked* asked = asked_.find(name);
    if (asked == nullptr) return;
    wire::ReadResponse answer;
    answer.ref = asked->ref;
    Result<void> outcome = read.ok ? Result<void>() : Result<void>(read.error);
    if (outcome && !asked->digest) outcome = check_travels(read.entry.size());
    if (!outcome)
        answer.fault = wire::Fault::of(outcome.error());
    else if (!asked->digest)
        answer.entry = read.entry;
    answer.digest = read.entry.empty() ? 0 : kit::checksum(read.entry);
    answer.complete = read.complete;
    answer.returned = read.returned;
    answer.may_have_seen = asked->may_have_seen;
    asked->waits.note_since_last(turn, wire::WaitCause::disk);
    answer.waited = asked->waits.account(turn);
    NodeId from = asked->from;
    bool late = asked->until < turn.now.steady;
    shares_.remove(asked->table);
    asked_.give_back(name);
    (read.ok ? served_ : refused_).add();
    if (late) return;
    const bool is_sent = turn.effects.send(members_.peer(from, port::Channel::link), port::Channel::link, answer);
    if (is_sent || answer.entry.size() <= bulky_entry_bytes) return;
    const Error error = no_room_for_response();
    answer.fault = wire::Fault::of(error);
    answer.entry = {};
    answer.digest = 0;
    send_to_peer(turn, from, port::Channel::link, answer);
}

void ReplicaServer::write_done(const port::Turn& turn, base::SlotId name, const LocalWriteResult& write) {
    Asked* asked = asked_.find(name);
    if (asked == nullptr) return;
    NodeId from = asked->from;
    wire::Ref ref = asked->ref;
    bool hint = asked->kind == Kind::hint;
    shares_.remove(asked->table);
    asked->waits.note_sync(turn, asked->waits.idle_since(), write.pause, catalogue_.self());
    const wire::Waited waited = asked->waits.account(turn);
    asked_.give_back(name);
    (write.ok ? served_ : refused_).add();
    wire::Fault fault = write.ok ? wire::Fault{} : wire::Fault::of(write.error);
    if (hint)
        return send_to_peer(turn, from, port::Channel::background,
                            wire::HintAck{ref, fault, members_.self().load_milli});
    // The response is sent even after the deadline, because it saves the coordinator from storing a hint.
    send_to_peer(turn, from, port::Channel::link, wire::WriteResponse{ref, fault, write.synced, waited});
}

void ReplicaServer::send_to_peer(const port::Turn& turn, NodeId to, port::Channel channel,
                                 const wire::Message& message) {
    // If the queue is full, the response is lost, which the requesting node tolerates.
    (void)turn.effects.send(members_.peer(to, channel), channel, message);
}

}  // namespace ashlar::request
