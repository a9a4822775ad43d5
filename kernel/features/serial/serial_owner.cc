#include "features/serial/serial_owner.h"

#include "kit/hash.h"
#include "kit/text.h"
#include "request/replica/send_queue_rules.h"

namespace ashlar::serial {

void SerialOwner::refuse(const port::Turn& turn, NodeId to, wire::Ref ref, const Error& error, std::uint64_t promised) {
    SerialVote vote;
    vote.ref = ref;
    vote.fault = wire::Fault::of(error);
    vote.promised = promised;
    (void)parts_.send(turn, to, vote);
}

tables::ServedTable* SerialOwner::admit(const port::Turn& turn, wire::Ref ref, const kit::SerialBallot& ballot,
                                        const EntryKey& key) {
    parts_.silent.answered(ballot.node);
    auto table = parts_.admit(turn, ballot.node, ballot.term, key.table);
    if (closed_) table = fail(Code::closed, "a replica of the key is stopping");
    if (asked_.used() >= parts_.limits.requests_in_flight)
        table =
            fail(Code::overloaded,
                 kit::text(asked_.used(), " requests from leaders are already in flight (limits.requests_in_flight)"));
    if (table && !tables::is_owner((*table)->placement->writers(key.token), parts_.catalogue.self()))
        table = fail(Code::invalid_request, "the request was sent to a node that is not a replica of the key");
    if (!table) {
        refuse(turn, ballot.node, ref, table.error());
        return nullptr;
    }
    const auto refusal = parts_.promises.promise(turn, key.table, key.token, ballot);
    if (refusal) refuse(turn, ballot.node, ref, refusal->error, refusal->promised);
    return refusal ? nullptr : *table;
}

base::SlotId SerialOwner::remember(const port::Turn& turn, NodeId from, wire::Ref ref) {
    const base::SlotId id = asked_.take();
    Asked& asked = asked_.at(id);
    asked.from = from;
    asked.vote.ref = ref;
    asked.waits.begin_heard(turn);
    return id;
}

void SerialOwner::hear(const port::Turn& turn, NodeId from, const SerialRead& read) {
    const tables::ServedTable* table = admit(turn, read.ref, {read.term, read.round, from}, read.key);
    if (table == nullptr) return;
    if (read.wants == SerialRead::Wants::promise) {
        SerialVote vote;
        vote.ref = read.ref;
        request::Waits waits;
        waits.begin_heard(turn);
        vote.waited = waits.account(turn);
        return (void)parts_.send(turn, from, vote);
    }
    parts_.catalogue.loads().read(read.key);
    const base::SlotId id = remember(turn, from, read.ref);
    asked_.at(id).wants_sync = read.wants == SerialRead::Wants::synced_entry;
    asked_.at(id).digest = read.digest;
    const bool complete = parts_.catalogue.answers_for(*table, TokenRange{read.key.token, read.key.token});
    if (auto answer =
            replica_.read(turn, request::LocalRead{id, read.key, true, complete, turn.now.steady + read.left}))
        read_done(turn, id, *answer);
}

void SerialOwner::read_done(const port::Turn& turn, base::SlotId name, const request::LocalReadResult& answer) {
    if (!answer.ok) return write_done(turn, name, request::LocalWriteResult{false, answer.error, false});
    Asked& asked = asked_.at(name);
    asked.vote.complete = answer.complete;
    asked.vote.same = asked.digest == (answer.entry.empty() ? 0 : kit::hash64(answer.entry));
    if (!asked.vote.same) asked.entry.assign(answer.entry);
    // An entry that differs from the leader's need not be synced, because the leader will write the key again.
    const bool waits = asked.wants_sync && asked.vote.same && !answer.entry.empty();
    const Sequence applied = parts_.engine.applied();
    if (!waits) return write_done(turn, name, request::LocalWriteResult{true, {}, applied <= parts_.syncs.synced()});
    if (auto synced = replica_.confirm(turn, name, applied, Sync::always)) write_done(turn, name, *synced);
}

void SerialOwner::hear(const port::Turn& turn, NodeId from, const SerialWrite& write) {
    const kit::SerialBallot ballot{write.term, write.round, from};
    const auto entry = kit::open_serial(write.entry);
    if (!entry || entry->ballot != ballot)
        return refuse(turn, from, write.ref,
                      fail(Code::corrupt, "a leader sent an entry that does not match its ballot"));
    if (admit(turn, write.ref, ballot, write.key) == nullptr) return;
    parts_.catalogue.loads().write(write.key, write.entry.size());
    parts_.history.follow(write.key, *entry, turn.now.steady);
    const base::SlotId id = remember(turn, from, write.ref);
    if (auto answer = replica_.write(turn, request::LocalWrite{id, write.key, write.entry, Sync::always, {}}))
        write_done(turn, id, *answer);
}

/// Sends the vote for a write or a read, and frees the slot.
void SerialOwner::write_done(const port::Turn& turn, base::SlotId name, const request::LocalWriteResult& answer) {
    Asked& asked = asked_.at(name);
    asked.vote.entry = asked.entry;
    asked.vote.synced = answer.synced;
    asked.waits.note_sync(turn, asked.waits.idle_since(), answer.pause, parts_.catalogue.self());
    asked.vote.waited = asked.waits.account(turn);
    if (!answer.ok)
        refuse(turn, asked.from, asked.vote.ref, answer.error);
    else if (!parts_.send(turn, asked.from, asked.vote) && asked.entry.size() > request::bulky_entry_bytes)
        refuse(turn, asked.from, asked.vote.ref, request::no_room_for_response());
    asked_.give_back(name);
}

}  // namespace ashlar::serial
