#include "request/coordinator/read/read_phase.h"

#include <algorithm>

#include "kit/checksum.h"
#include "request/coordinator/operation/replica_choice.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/coordinator/read/degraded_read.h"
#include "request/coordinator/rules/judge_retry.h"

namespace ashlar::request {
namespace {

/// The merged entry once a read has succeeded, nothing while it waits, or the error with which it fails.
using Progress = Result<std::optional<View>>;
constexpr std::optional<View> not_yet;

Error too_few_readers(const Operation& op) {
    return too_few(op, "have complete data for its range");
}

/// Counts the responses to the read before a strict write against the write's own consistency level.
std::optional<Quorum> as_write_quorum(const Operation& op, const tables::ServedTable& table) {
    auto needs = table.placement->needs(op.write_level, op.token);
    if (!needs) return std::nullopt;
    Quorum quorum;
    quorum.init(std::move(*needs), 0, {}, false);
    for (const ReplicaRequest& ask : op.asks) {
        const View datacentre = table.placement->datacentre_of(ask.target.node);
        quorum.ask(datacentre, false);
        if (ask.is_waiting()) continue;
        quorum.add(Quorum::Answer{ask.state == ReplicaRequest::State::yes, true, false, false, datacentre});
    }
    return quorum;
}

/// Removes and returns a candidate that would help the write's quorum. If the table's read level is local and its write
/// level is not, that is a replica in another data centre, for which the read's own quorum has no use.
std::optional<tables::Target> next_candidate_for_write(Operation& op, const tables::ServedTable& table) {
    const std::optional<Quorum> quorum = as_write_quorum(op, table);
    const auto found = std::ranges::find_if(op.candidates, [&](const tables::Target& target) {
        return quorum && quorum->awaits(table.placement->datacentre_of(target.node));
    });
    if (found == op.candidates.end()) return std::nullopt;
    const tables::Target target = *found;
    op.candidates.erase(found);
    return target;
}

// The next three functions continue a read whose pending requests are all overdue, or whose quorum `is_short`, which
// means that the replicas cannot complete it.

/// The read before a sloppy write makes do with whatever responses it gets.
Progress continue_partial_read(const Operation& op, bool is_short) {
    if (!is_short || op.awaits_replicas()) return not_yet;
    const bool has_response =
        std::ranges::any_of(op.asks, [](const ReplicaRequest& ask) { return ask.state != ReplicaRequest::State::no; });
    if (has_response || op.write_level.level == Level::any) return std::optional<View>(op.gathered);
    return too_few_readers(op);
}

/// The read before a strict write needs only as many replicas as the write.
Progress continue_as_write_quorum(const Operation& op, const tables::ServedTable& table, bool is_short) {
    const std::optional<Quorum> quorum = as_write_quorum(op, table);
    if (op.awaits_only_silent() && quorum && quorum->enough()) return std::optional<View>(op.gathered);
    if (op.awaits_replicas() && (!is_short || (quorum && !quorum->impossible({})))) return not_yet;
    return too_few_readers(op);
}

/// Any other read may be completed by substitutes, and is then degraded.
Progress continue_with_substitutes(const port::Turn& turn, Operation& op, const tables::ServedTable& table) {
    const Substitutes which = op.avoids_degraded ? Substitutes::with_key : Substitutes::all;
    if (op.awaits_only_silent() && op.reading.has_substitutes && accept_degraded(turn, op, table, which))
        return std::optional<View>(op.gathered);
    const Quorum quorum = with_substitutes(op, table, which);
    if (op.awaits_replicas() && !quorum.impossible(candidate_datacentres(op, table))) return not_yet;
    return op.reading.has_substitutes && quorum.enough() ? no_replica_knows(table) : too_few_readers(op);
}

}  // namespace

void ReadPhase::begin(const port::Turn& turn, Operation& op) {
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    const auto needs = table->placement->needs(op.read_level, op.token);
    if (!needs) return lifecycle_.refuse(turn, op.id, needs.error());
    op.enter(Stage::reading);
    op.reading.has_substitutes = false;
    if (reads_both_rings(context_, op)) {
        if (auto chosen = choose_readers_of_both_rings(context_, op, *table); !chosen)
            return lifecycle_.refuse(turn, op.id, chosen.error());
    } else {
        if (const auto own = read_alone(turn, op, *table, (*needs)->groups)) return complete(turn, op, *own, true);
        choose_readers(context_, op, *needs, *table, TokenRange{op.token, op.token}, op.token);
    }
    // Prefer replicas that accept writes. A replica that rejects them stays stale, so each read would cause another
    // write-back. The change feed would report that write, its consumers would read the key again, and so on.
    if (op.read_options.writes_back)
        std::stable_partition(op.candidates.begin(), op.candidates.end(),
                              [this](const tables::Target& one) { return context_.health.takes_writes(one.node); });
    op.trouble = {};
    advance(turn, op);
}

void ReadPhase::advance(const port::Turn& turn, Operation& op) {
    auto entry = ask_enough(turn, op);
    if (!entry) return lifecycle_.fail_round(turn, op, entry.error());
    if (*entry) complete(turn, op, **entry, false);
}

void ReadPhase::hear(const port::Turn& turn, NodeId from, const wire::ReadResponse& answer) {
    const base::SlotId id = ops_.id_of(answer.ref);
    Operation* op = ops_.find(id);
    if (op == nullptr || op->stage() != Stage::reading || !op->has_asked(from)) return;
    ops_.note_response_time(turn, *op, from, answer.waited);
    if (ops_.pauses_for(turn, *op, answer.fault)) return;
    if (answer.may_have_seen) op->retry.seen_by_replica = true;
    LocalReadResult read{answer.fault.none(), {}, answer.entry, answer.complete, answer.digest, answer.returned};
    if (!read.ok) read.error = ops_.with_node_name(from, answer.fault.error());
    count_response(turn, *op, from, read);
    ops_.park(id);
}

void ReadPhase::speculate(const port::Turn& turn, Operation& op, const tables::Target& target) {
    if (auto answer = ask(turn, op, target)) count_response(turn, op, target.node, *answer);
}

void ReadPhase::pass_by(const port::Turn& turn, Operation& op, ReplicaRequest& silent) {
    if (op.tolerates_partial_read() || context_.catalogue.find(op.table) == nullptr)
        return count_response(
            turn, op, silent.target.node,
            LocalReadResult{false, fail(Code::unavailable, "a replica is not responding"), {}, true, 0});
    // Leaving the silent replica uncovered triggers a speculative read, which goes to the newly added fallback node.
    silent.is_covered = !add_fallback_node(op, silent.target) && op.candidates.empty();
    advance(turn, op);
}

/// Ends the read. `entry` is the merged result, and `is_own` means that it equals this node's entry.
void ReadPhase::complete(const port::Turn& turn, Operation& op, View entry, bool is_own) {
    op.enter(Stage::deciding);
    op.epoch_wait.until = port::never;
    FoundEntry found{entry, nullptr, is_own};
    if (!entry.empty()) {
        const ConflictResolver& resolver = *context_.catalogue.at(op.table).resolver.resolver;
        if (auto opened = resolver.read(entry, op.target->expiry_time(turn.now), reading_); !opened)
            return lifecycle_.refuse(turn, op.id, opened.error());
        if (reading_.values > 1) op.quorum.mark_merged();
        found.reading = &reading_;
    }
    lifecycle_.read_finished(turn, op, found);
}

std::optional<View> ReadPhase::read_alone(const port::Turn& turn, Operation& op, const tables::ServedTable& table,
                                          const std::vector<Need>& groups) {
    const tables::Catalogue& catalogue = context_.catalogue;
    const bool one = groups.size() == 1 && groups.front().count == 1;
    if (!one || (!groups.front().datacentre.empty() && groups.front().datacentre != catalogue.seat().datacentre))
        return std::nullopt;
    if (catalogue.may_be_stale() || !catalogue.answers_for(table, TokenRange{op.token, op.token})) return std::nullopt;
    const EntryKey key{op.token, op.table, op.key};
    const auto held = replica_.read(turn, LocalRead{op.id, key, false});
    if (!held || !held->ok) return std::nullopt;
    context_.catalogue.loads().read(key);
    port::Achieved achieved;
    achieved.answered = achieved.owners = achieved.needed = 1;
    achieved.replicas = table.placement->walk(op.token).owners;
    achieved.epoch = table.placement->ring().epoch;
    op.asks.clear();
    op.quorum.drop_requirements();
    op.quorum.report(achieved);
    return held->entry;
}

Progress ReadPhase::ask_enough(const port::Turn& turn, Operation& op) {
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return table_dropped();
    for (;;) {
        if (op.quorum.enough()) return std::optional<View>(op.gathered);
        if (op.reading.has_substitutes && accept_degraded(turn, op, *table, Substitutes::with_key))
            return std::optional<View>(op.gathered);
        auto target = next_candidate(op, *table);
        if (!target) break;
        if (auto asked = ask_and_count(turn, op, *table, *target); !asked) return asked.error();
    }
    if (ops_.await_others(turn, op)) return not_yet;
    // This is the usual case: the pending responses are enough, and none of them is overdue.
    if (!op.awaits_only_silent() && !op.quorum.impossible({})) return not_yet;
    const bool is_short = op.quorum.impossible(candidate_datacentres(op, *table));
    if (is_short && count_returned(context_, op)) return ask_enough(turn, op);
    if (op.tolerates_partial_read()) return continue_partial_read(op, is_short);
    if (!op.reads_at_least_write_quorum()) return continue_with_substitutes(turn, op, *table);
    const auto target = next_candidate_for_write(op, *table);
    if (!target) return continue_as_write_quorum(op, *table, is_short);
    if (auto asked = ask_and_count(turn, op, *table, *target); !asked) return asked.error();
    return ask_enough(turn, op);
}

Result<void> ReadPhase::ask_and_count(const port::Turn& turn, Operation& op, const tables::ServedTable& table,
                                      const tables::Target& target) {
    const auto answer = ask(turn, op, target);
    if (!answer) return {};
    count(op, op.asks.back(), *answer);
    return keep(op, table, *answer, op.asks.back().hash);
}

std::optional<LocalReadResult> ReadPhase::ask(const port::Turn& turn, Operation& op, const tables::Target& target) {
    tables::ServedTable& table = context_.catalogue.at(op.table);
    op.asks.push_back(ReplicaRequest{target, turn.now.steady});
    if (reads_both_rings(context_, op)) op.asks.back().sides = table.placement->sides(op.token, target.node);
    op.quorum.ask(table.placement->datacentre_of(target.node), false, op.asks.back().sides);
    EntryKey key{op.token, op.table, op.key};
    if (target.node == context_.catalogue.self()) {
        const bool complete = context_.catalogue.answers_for(table, TokenRange{op.token, op.token});
        context_.catalogue.loads().read(key);
        return replica_.read(turn,
                             LocalRead{op.id, key, true, complete, op.deadline, context_.catalogue.may_be_stale()});
    }
    // Once an entry has been received, a hash is enough to tell whether another replica holds the same.
    op.asks.back().digest = op.reading.gathered_hash != 0;
    wire::ReadRequest ask{ops_.ref_of(op.id), op.term, key, op.asks.back().digest, op.deadline - turn.now.steady};
    if (op.has_client_id()) {
        ask.checks_retry = true;
        ask.request = op.request;
        ask.request_age = age_of_request(op, turn.now.wall);
    }
    if (ops_.send(turn, target.node, ask)) return std::nullopt;
    return LocalReadResult{false, not_asked(), {}, false, 0};
}

void ReadPhase::count(Operation& op, ReplicaRequest& ask, const LocalReadResult& answer) {
    // A replica's response counts only if the replica has complete data, because it might otherwise have lost a write
    // that it acknowledged. The exception is the new replica of a moving partition, which is asked only for its recent
    // writes (ReadOptions::both_rings). For the read before a write, a fallback node counts if it has the key.
    bool holds = !answer.entry.empty() || answer.hash != 0;
    bool counts =
        answer.ok && (ask.target.owner() ? answer.complete || ask.sides == ring::wanted_side : holds && op.writes());
    if (!counts && answer.ok && !op.strict && !op.writes()) op.reading.has_substitutes = true;
    ask.returned = counts && ask.target.owner() && answer.returned && !op.returned_wait.is_over;
    // An overloaded replica is reachable, so the client learns that a retry can succeed, whatever else fails later.
    const bool has_overload = !op.trouble.detail.empty() && op.trouble.code == Code::overloaded;
    if (!answer.ok && !has_overload) op.trouble = answer.error;
    ask.hash = answer.hash;
    // If other replicas are read too, this node's own entry needs a hash for the comparison with theirs.
    if (ask.hash == 0 && holds && (op.asks.size() > 1 || op.quorum.achieved().needed > 1))
        ask.hash = kit::checksum(answer.entry);
    using State = ReplicaRequest::State;
    count_read(op, context_.catalogue.at(op.table), ask,
               counts && !ask.returned ? State::yes
               : answer.ok             ? State::lacks
                                       : State::no);
    if (!answer.ok) (void)add_fallback_node(op, ask.target);
}

/// Reads also try fallback nodes, because these receive the writes of a silent replica before it is marked down. At
/// most as many are asked as there are replicas, or else a missing key would be looked for on every node. Those that
/// fail or stay silent are not counted.
bool ReadPhase::add_fallback_node(Operation& op, const tables::Target& absent) {
    // A scan cannot use fallback nodes, because only replicas hold the whole range.
    if (op.strict || op.stage() != Stage::reading) return false;
    std::vector<NodeId> asked;
    std::uint32_t fallback_nodes = 0;
    auto note = [&](const tables::Target& target, bool has_failed) {
        asked.push_back(target.node);
        if (!target.owner() && !has_failed) ++fallback_nodes;
    };
    for (const ReplicaRequest& ask : op.asks)
        note(ask.target, ask.is_silent() || ask.state == ReplicaRequest::State::no);
    for (const tables::Target& candidate : op.candidates) note(candidate, false);
    const Walk& walk = context_.catalogue.at(op.table).placement->walk(op.token);
    if (fallback_nodes >= walk.owners) return false;
    const tables::Target next =
        tables::next_stand_in(walk, absent.owner() ? absent.node : absent.absent, context_.health, asked);
    if (next.node.value == 0) return false;
    op.candidates.push_back(next);
    return true;
}

Result<void> ReadPhase::keep(Operation& op, const tables::ServedTable& table, const LocalReadResult& answer,
                             std::uint64_t hash) {
    if (!answer.ok || answer.entry.empty() || View(op.gathered) == answer.entry) return {};
    const std::size_t bytes = op.gathered.size() + answer.entry.size();
    if (!context_.memory.reserve_entry(op.large_claim, bytes)) return too_many_large_entries();
    if (op.gathered.empty()) {
        op.gathered.assign(answer.entry);
        op.reading.gathered_hash = hash != 0 ? hash : kit::checksum(op.gathered);
        return {};
    }
    auto joined = table.resolver.resolver->join(op.gathered, answer.entry);
    if (!joined) return joined.error();
    op.gathered = std::move(*joined);
    op.reading.gathered_hash = kit::checksum(op.gathered);
    op.quorum.mark_merged();
    return {};
}

void ReadPhase::count_response(const port::Turn& turn, Operation& op, NodeId from, const LocalReadResult& answer) {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    ReplicaRequest* ask = op.awaited(from);
    if (ask == nullptr) return;
    bool other = answer.ok && ask->digest && answer.hash != 0 && answer.hash != op.reading.gathered_hash;
    if (other) {
        // The replica holds a different entry, so the entry itself is needed.
        ask->digest = false;
        wire::ReadRequest whole{ops_.ref_of(op.id), op.term, EntryKey{op.token, op.table, op.key}, false,
                                op.deadline - turn.now.steady};
        if (ops_.send(turn, from, whole)) return;
    }
    count(op, *ask, other ? LocalReadResult{false, not_asked(), {}, true, 0} : answer);
    if (auto kept = keep(op, *table, answer, ask->hash); !kept) return lifecycle_.refuse(turn, op.id, kept.error());
    advance(turn, op);
}

bool ReadPhase::is_any_behind(const Operation& op, bool shows_value) {
    return op.asks.size() > 1 && std::ranges::any_of(op.asks, [&](const ReplicaRequest& ask) {
               return ask.state == ReplicaRequest::State::yes &&
                      is_behind(ask.hash, op.reading.gathered_hash, shows_value);
           });
}

bool ReadPhase::is_held_by_all(const Operation& op) {
    return op.asks.size() < 2 || std::ranges::all_of(op.asks, [&op](const ReplicaRequest& ask) {
               return ask.state != ReplicaRequest::State::yes || ask.hash == op.reading.gathered_hash;
           });
}

void ReadPhase::repair_replicas(const port::Turn& turn, Operation& op, const FoundEntry& found) {
    if (op.asks.size() < 2 || found.bytes.empty()) return;
    EntryKey key{op.token, op.table, op.key};
    for (const ReplicaRequest& ask : op.asks) {
        const bool holds = ask.state == ReplicaRequest::State::yes || ask.returned ||
                           (op.catches_up && ask.state == ReplicaRequest::State::lacks);
        if (!holds || !ask.target.owner() || !is_behind(ask.hash, op.reading.gathered_hash, found.has_value()))
            continue;
        repairs_.add();
        if (ask.target.node == context_.catalogue.self()) {
            // The repair has no operation, or its sync could be taken for that of the write that follows the read.
            (void)replica_.write(turn, LocalWrite{base::SlotId{}, key, found.bytes, Sync::interval, {}});
            continue;
        }
        wire::WriteRequest repair{wire::Ref{0}, op.term, key, found.bytes, Sync::interval, {}, seconds(5)};
        (void)ops_.send(turn, ask.target.node, repair);
    }
}

}  // namespace ashlar::request
