// The part of SerialLeader that runs the steps of one round.
#include <algorithm>
#include <utility>

#include "features/serial/key_changes.h"
#include "features/serial/reported_error.h"
#include "features/serial/serial_leader.h"
#include "kit/hash.h"
#include "kit/invariant.h"
#include "kit/text.h"
#include "request/replica/send_queue_rules.h"
#include "wire/codec.h"

namespace ashlar::serial {
namespace {

constexpr std::size_t found_stored_max = 65'536;

std::uint64_t serial_digest(View entry) {
    return entry.empty() ? 0 : kit::hash64(entry);
}

/// Decodes an entry, or returns nullopt if it is malformed. Empty input yields the entry of a key never written.
std::optional<kit::SerialEntry> open_or_none(View entry) {
    return entry.empty() ? kit::SerialEntry{} : kit::open_serial(entry);
}

Error no_serial_entry() {
    return fail(Code::corrupt, "a replica holds data for this key that is not a valid serial table entry");
}

/// Returns the error for a message that could not be queued. Bulky entries can fill the queue to a healthy replica. If
/// the replica is in fact unreachable, the next round reports that, because it begins with a small message.
Error not_sent(const wire::Message& message) {
    if (wire::encoded_bytes(message, wire::protocol_max) > request::bulky_entry_bytes)
        return fail(Code::overloaded,
                    "the leader's send queue is full (limits.peer_queue_bytes), or a replica has just failed");
    return fail(Code::unavailable, "a replica of the key cannot be reached");
}

}  // namespace

std::uint64_t SerialLeader::mark_of(const Round& round) {
    std::uint64_t seed = round.own_digest;
    for (const std::uint64_t part : {round.ballot.term.value, round.ballot.round, std::uint64_t{round.table.value}})
        seed = kit::hash64(View(reinterpret_cast<const char*>(&part), sizeof part), seed);
    return kit::hash64(round.key, seed) | 1;
}

void SerialLeader::begin_round(const port::Turn& turn, Round& round) {
    // A round yields only once. Two other leaders that take turns could otherwise put it off for ever.
    const bool has_yielded = round.step == Step::yielding;
    round.votes.voters.clear();
    begin_step(turn, round, Step::looking_up);
    const tables::ServedTable* table = parts_.catalogue.find(round.table);
    if (table == nullptr) return give_up(turn, round, fail(Code::not_found, "the table has been dropped"));
    if (!parts_.catalogue.is_read_here(*table, round.token))
        return give_up(turn, round, fail(Code::conflict, "the key has moved to other replicas"));
    if (const Instant until = yield_until(round); !has_yielded && turn.now.steady < until)
        return yield(turn, round, until);
    round.ballot = parts_.promises.ballot_to_lead(round.table, round.token);
    if (const auto refusal = parts_.promises.promise(turn, round.table, round.token, round.ballot))
        return give_up(turn, round, refusal->error);
    round.owned_since = parts_.catalogue.serial().owned_since;
    round.purged_before = parts_.catalogue.serial().purged_before;
    round.votes.begin(*table->placement, round.token);
    parts_.catalogue.loads().read(round.entry_key());
    const bool complete = parts_.catalogue.answers_for(*table, TokenRange{round.token, round.token});
    if (auto held =
            replica_.read(turn, request::LocalRead{name_of(round), round.entry_key(), true, complete, round.until}))
        read_done(turn, name_of(round), *held);
}

void SerialLeader::read_done(const port::Turn& turn, base::SlotId name, const request::LocalReadResult& answer) {
    Round* round = find(name);
    if (round == nullptr) return;
    round->waits.note(turn, round->step_began, wire::WaitCause::disk);
    if (!answer.ok && answer.error.code == Code::overloaded) return reject_round(turn, *round, answer.error);
    if (!answer.ok) return give_up(turn, *round, answer.error);
    if (!parts_.memory.reserve_entry(round->large_claim, answer.entry.size()))
        return reject_round(turn, *round, request::too_many_large_entries());
    round->latest.assign(answer.entry);
    const auto own = open_or_none(round->latest);
    if (!own) return give_up(turn, *round, no_serial_entry());
    if (own->ballot == round->ballot) return decide(turn, *round, true);
    round->own_digest = serial_digest(round->latest);
    const std::uint64_t mark = mark_of(*round);
    if (!found_stored_.empty() && found_stored_[(mark >> 1) % found_stored_max] == mark)
        return decide(turn, *round, true);
    read_owners(turn, *round, answer.complete);
}

SerialRead SerialLeader::read_of(const port::Turn& turn, const Round& round, SerialRead::Wants wants) const {
    return {ref_of(round), round.ballot.term, round.ballot.round,           round.entry_key(),
            wants,         round.own_digest,  round.until - turn.now.steady};
}

void SerialLeader::ask(const port::Turn& turn, Round& round, Voter& voter, const wire::Message& message) {
    voter.asked = turn.now.steady;
    if (!parts_.catalogue.may_own(voter.node) || parts_.health.state(voter.node) == PeerState::down)
        voter.state = Voter::State::no;
    else if (parts_.send(turn, voter.node, message))
        voter.state = Voter::State::asked;
    else
        note_failure(round, voter, not_sent(message));
}

/// Records a replica's failure. The round reports a conflict in preference to other errors, because a retry may succeed
/// after a conflict.
void SerialLeader::note_failure(Round& round, Voter& voter, const Error& error) {
    voter.state = Voter::State::no;
    if (round.trouble.detail.empty() || round.trouble.code != Code::conflict) note_error(round.trouble, error);
}

void SerialLeader::read_owners(const port::Turn& turn, Round& round, bool is_complete) {
    begin_step(turn, round, Step::reading);
    // A round with only gets asks the replicas to sync their entry, because it then need not write the entry back. A
    // round with writes stores a new entry in any case.
    const bool only_reads = std::ranges::all_of(
        round.served, [](const Asked& asked) { return asked.request.kind == SerialRequest::Kind::get; });
    const bool wants_sync = only_reads && !round.latest.empty();
    round.read_to_repeat = wants_sync ? SerialRead::Wants::synced_entry : SerialRead::Wants::entry;
    const wire::Message read = read_of(turn, round, *round.read_to_repeat);
    const Sequence applied = parts_.engine.applied();
    for (Voter& voter : round.votes.voters) {
        if (voter.node != parts_.catalogue.self()) {
            ask(turn, round, voter, read);
            continue;
        }
        voter.counts = is_complete;
        voter.digest = round.own_digest;
        voter.synced = applied <= parts_.syncs.synced();
        const bool waits = wants_sync && !replica_.confirm(turn, name_of(round), applied, Sync::always);
        voter.state = waits ? Voter::State::asked : Voter::State::yes;
    }
    count_votes(turn, round);
}

/// Asks the silent replicas once more. A replica drops its vote if it has no connection to this node yet, as after this
/// node's restart. Either response is valid, because both requests have the same ballot.
void SerialLeader::repeat_read(const port::Turn& turn, Round& round) {
    const auto wants = std::exchange(round.read_to_repeat, std::nullopt);
    if (!wants || round.votes.is_won(round.majority())) return;
    for (const Voter& voter : awaited_peers(round)) (void)parts_.send(turn, voter.node, read_of(turn, round, *wants));
}

void SerialLeader::confirm(const port::Turn& turn, Round& round) {
    begin_step(turn, round, Step::confirming);
    round.read_to_repeat = SerialRead::Wants::promise;
    // This node's vote counts at once, because it has already checked its own promise since these requests arrived.
    own_vote(round).state = Voter::State::yes;
    count_votes(turn, round);
}

/// Asks the replicas to confirm the ballot. It asks only as many as a majority needs, near and healthy ones first. If
/// they are slow, it is called again with `all` to ask the others.
void SerialLeader::ask_for_promises(const port::Turn& turn, Round& round, bool all) {
    const wire::Message read = read_of(turn, round, SerialRead::Wants::promise);
    for (int demands = 2; demands >= 0; --demands) {
        for (Voter& voter : round.votes.voters) {
            if (!all && round.votes.is_in_reach(SerialVotes::Of::readers)) return;
            if (!voter.is_read || voter.state != Voter::State::unasked) continue;
            if (demands > 0 &&
                (parts_.health.state(voter.node) != PeerState::alive || parts_.silent.is(voter.node, turn.now.steady)))
                continue;
            if (demands > 1 && !parts_.health.near(voter.node, parts_.catalogue.self())) continue;
            ask(turn, round, voter, read);
        }
    }
}

void SerialLeader::hear(const port::Turn& turn, NodeId from, const SerialVote& vote) {
    probes_.end(from);
    if (vote.ref.value == probe_ref.value) return;
    parts_.silent.answered(from);
    Round* round = find({static_cast<std::uint32_t>(vote.ref.value), static_cast<std::uint32_t>(vote.ref.value >> 32)});
    Voter* voter = round == nullptr ? nullptr : round->votes.find(from);
    if (voter == nullptr || voter->state != Voter::State::asked) return;
    round->waits.note_response(turn, voter->asked, from, vote.waited, parts_.members);
    // A replica has promised a higher ballot. This round may still succeed, but the next needs a higher ballot.
    if (vote.promised != 0)
        parts_.promises.outbid(turn.now.steady, round->table, round->token, round->ballot, vote.promised);
    // Refusals and confirmations do not count, because they do not wait for the disk as a new leader must.
    if (vote.fault.none() && round->step != Step::confirming) vote_time_.note(voter->asked, turn.now.steady);
    if (vote.fault.none())
        parts_.silent.voted(from);
    else if (const auto code = static_cast<Code>(vote.fault.code); code == Code::conflict || code == Code::overloaded)
        voter->defers = parts_.silent.defers(from, turn.now.steady);
    if (!vote.fault.none())
        note_failure(*round, *voter, vote.fault.error());
    else if (round->step == Step::reading)
        record_read_vote(*round, *voter, vote);
    else
        voter->state = Voter::State::yes;
    count_votes(turn, *round);
}

void SerialLeader::record_read_vote(Round& round, Voter& voter, const SerialVote& vote) {
    if (!vote.same) {
        const auto held = open_or_none(vote.entry);
        if (!held) return note_failure(round, voter, no_serial_entry());
        if (kit::is_earlier(*open_or_none(round.latest), *held)) round.latest.assign(vote.entry);
    }
    voter.state = Voter::State::yes;
    voter.counts = vote.complete;
    voter.synced = vote.synced;
    voter.digest = vote.same ? round.own_digest : serial_digest(vote.entry);
}

void SerialLeader::write_done(const port::Turn& turn, base::SlotId name, const request::LocalWriteResult& answer) {
    Round* round = find(name);
    if (round == nullptr) return;
    round->waits.note_sync(turn, round->step_began, answer.pause, parts_.catalogue.self());
    Voter& own = own_vote(*round);
    own.state = Voter::State::yes;
    own.synced = answer.synced;
    if (!answer.ok) note_failure(*round, own, answer.error);
    count_votes(turn, *round);
}

void SerialLeader::count_votes(const port::Turn& turn, Round& round) {
    if (round.votes.is_won(round.majority()))
        return round.step == Step::reading ? conclude_read(turn, round) : answer(turn, round);
    // After a conflict, silent replicas count as failed, because retrying the round is faster than waiting for them.
    if (!round.trouble.detail.empty() && round.trouble.code == Code::conflict)
        for (Voter& voter : round.votes.voters)
            if (voter.state == Voter::State::asked && is_unresponsive(voter.node, turn.now.steady))
                voter.state = Voter::State::no;
    if (round.step == Step::confirming) ask_for_promises(turn, round, false);
    if (round.votes.is_in_reach(round.majority())) return;
    const auto lack =
        std::ranges::count_if(round.votes.voters, [](const Voter& voter) { return voter.is_read && !voter.counts; });
    Error error = round.trouble.detail.empty() ? fail(Code::unavailable, "") : round.trouble;
    if (error.code == Code::unavailable || error.code == Code::closed)
        error = fail(Code::unavailable,
                     kit::text("a serial table needs a majority of the key's ", round.votes.voters.size(),
                               " replicas: ", round.votes.count(Voter::State::no), " unavailable",
                               lack != 0 ? kit::text(", ", lack, " with incomplete data") : "",
                               error.detail.empty() ? "" : " (" + error.detail + ")"));
    give_up(turn, round, error);
}

/// Finishes the read step. The latest entry is normally written back under this ballot before it is used. Even if a
/// majority holds the entry, they may have received it from anti-entropy without voting for it, and the next leader
/// could then find a newer entry on another replica.
///
/// The write is skipped if all replicas hold the entry and no former replica can have a newer one. It is also skipped
/// if no entry was found: a write that turns up later cannot have been read by any client yet.
void SerialLeader::conclude_read(const port::Turn& turn, Round& round) {
    // Wait briefly for the remaining replicas even after a majority has responded, because a replica that was started
    // from an outdated disk may lack data without knowing it.
    const bool waits = std::ranges::any_of(round.votes.voters, [&](const Voter& voter) {
        return voter.state == Voter::State::asked && turn.now.steady < round.step_began + SilentNodes::after &&
               !is_unresponsive(voter.node, turn.now.steady);
    });
    if (waits) return;
    // A replica that has answered "not yet" may be the only one with the latest entry, so the round is retried.
    if (std::ranges::any_of(round.votes.voters, [](const Voter& voter) { return voter.is_read && voter.defers; }))
        return give_up(turn, round, fail(Code::conflict, "a replica of the key is not ready yet"));
    const kit::SerialBallot made = open_or_none(round.latest)->ballot;
    if (made > round.ballot) {
        parts_.promises.outbid(turn.now.steady, round.table, round.token, round.ballot, made.round);
        return give_up(turn, round, fail(Code::conflict, "another node has taken over as the partition's leader"));
    }
    const bool is_stored =
        round.latest.empty() || (made.term >= round.owned_since && round.votes.all_hold(round.own_digest));
    if (is_stored) {
        found_stored_.resize(found_stored_max);
        const std::uint64_t mark = mark_of(round);
        found_stored_[(mark >> 1) % found_stored_max] = mark;
    }
    decide(turn, round, is_stored);
}

void SerialLeader::decide(const port::Turn& turn, Round& round, bool is_stored) {
    const kit::SerialEntry latest = *open_or_none(round.latest);
    kit::invariant(latest.ballot <= round.ballot, "a leader never builds on an entry with a higher ballot");
    KeyChanges changes(latest, parts_.promises.times(turn.now, round.purged_before), records_,
                       parts_.history.follow(round.entry_key(), latest, turn.now.steady));
    if (steady_expiry_.has_run_out(round.key, latest, turn.now, parts_.limits.clock_skew)) changes.expire_now();
    if (const tables::ServedTable* table = parts_.catalogue.find(round.table);
        table != nullptr && parts_.catalogue.usage().is_full(*table->table)) {
        round.quota_refusal = parts_.catalogue.usage().refusal(*table->table).detail;
        changes.reject_growth(round.quota_refusal);
    }
    for (Asked& asked : round.served) {
        asked.request.value = asked.value;
        asked.answer = asked.request.kind == SerialRequest::Kind::increment
                           ? changes.increment(asked.request, asked.value)
                           : changes.apply(asked.request);
        asked.answer.fault.detail = asked.error.assign(asked.answer.fault.detail);
    }
    if (!changes.changed() && is_stored)
        return round.step == Step::reading ? answer(turn, round) : confirm(turn, round);
    if (!changes.changed()) rewrites_.add();
    write(turn, round, changes.finish(round.ballot));
}

/// Writes the entry to the replicas. The leader's own copy is written first, because the next round and replicas that
/// are being rebuilt rely on that copy being the latest.
void SerialLeader::write(const port::Turn& turn, Round& round, const Bytes& entry) {
    if (closed_) return give_up(turn, round, fail(Code::closed, "the leader of the key is stopping"));
    if (const auto refusal = parts_.promises.promise(turn, round.table, round.token, round.ballot))
        return give_up(turn, round, refusal->error);
    const Step before = round.step;
    begin_step(turn, round, Step::writing);
    const auto own =
        replica_.write(turn, request::LocalWrite{name_of(round), round.entry_key(), entry, Sync::always, {}});
    if (own && !own->ok) {
        round.step = before;  // Nothing was written.
        return give_up(turn, round, own->error);
    }
    parts_.catalogue.loads().write(round.entry_key(), entry.size());
    const wire::Message message =
        SerialWrite{ref_of(round), round.ballot.term, round.ballot.round, round.entry_key(), entry};
    for (Voter& voter : round.votes.voters) {
        if (voter.node != parts_.catalogue.self())
            ask(turn, round, voter, message);
        else
            voter.state = own ? Voter::State::yes : Voter::State::asked;
    }
    count_votes(turn, round);
}

}  // namespace ashlar::serial
