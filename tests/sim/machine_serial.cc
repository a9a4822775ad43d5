// The part of Machine that injects bugs into serial tables. Each bug breaks one rule of the protocol, by changing the
// responses that a leader gets from the replicas, or the state that a replica keeps.
#include <algorithm>
#include <cstdlib>

#include "features/serial/record_history.h"
#include "kit/hash.h"
#include "kit/serial_entry.h"
#include "machine.h"
#include "ring/key_groups.h"

namespace ashlar::sim {
namespace {

/// Injected bug: makes all markers of an entry alike, so that a replica joins lists of records in the wrong place.
Bytes with_equal_markers(View bytes) {
    kit::SerialEntry entry = kit::open_serial(bytes).value();
    Bytes records;
    for (std::size_t i = 0; i < entry.record_count(); ++i) {
        const kit::SerialRecord record = kit::serial_record(entry.records, i);
        kit::append_serial_record(records, serial::is_marker(record) ? serial::make_marker({}, {}) : record);
    }
    entry.records = records;
    return kit::write_serial(entry);
}

}  // namespace

Bytes Machine::stored_under(const EntryKey& key) const {
    const auto found = engine_->snapshot()->get(key);
    return found && found->state == Found::State::present ? Bytes(found->entry()) : Bytes();
}

Token Machine::token_of(View key, View group_by) const {
    return ring::token_of(*partitioner_, key, ring::separator_of(group_by));
}

/// Injected bug: fakes the recipient's positive vote. Returns true if the message must not be sent.
bool Machine::pretends_vote(const port::Peer& to, const wire::Message& message) {
    const auto* read = wire::get_if<serial::SerialRead>(message);
    const auto* write = wire::get_if<serial::SerialWrite>(message);
    if (read == nullptr && write == nullptr) return false;
    reports_.leads(write != nullptr);
    const bool reads_entry = read != nullptr && read->wants != serial::SerialRead::Wants::promise;
    const Sabotage bug = recipe_.sabotage;
    if (reads_entry && (bug == Sabotage::show_minority || bug == Sabotage::show_majority))
        serial_reads_.try_emplace(read->ref.value, SerialReading{stored_under(read->key), {}})
            .first->second.unheard.insert(to.node);
    const bool pretends = (bug == Sabotage::answer_alone && read != nullptr && !reads_entry) ||
                          (bug == Sabotage::read_nothing_first && reads_entry) ||
                          (bug == Sabotage::write_one_side && write != nullptr && is_next_owner(to.node, write->key)) ||
                          (bug == Sabotage::show_one_side && reads_entry && is_next_owner(to.node, read->key));
    if (pretends) pretend_yes(to.node, read != nullptr ? read->ref : write->ref);
    return pretends;
}

void Machine::pretend_yes(NodeId node, wire::Ref ref) {
    later(Duration{0}, [this, node, ref] {
        wire::Message yes = serial::SerialVote{ref, {}, 0, true, {}, true, true};
        step(port::Heard{wire::Sender{node, 0}, port::Channel::link, &yes});
    });
}

/// Alters an incoming message. Returns true if the node must not receive it.
bool Machine::bend_serial(NodeId from, wire::Message& message) {
    const Sabotage bug = recipe_.sabotage;
    if (auto* read = wire::get_if<serial::SerialRead>(message)) {
        if (bug == Sabotage::show_unsynced && read->wants == serial::SerialRead::Wants::synced_entry)
            read->wants = serial::SerialRead::Wants::entry;
        if (bug != Sabotage::read_without_promise || read->wants == serial::SerialRead::Wants::promise ||
            read->term != agreed().epoch() || gaps_milli() != 0)
            return false;
        const Bytes entry = stored_under(read->key);
        const bool same = read->digest == (entry.empty() ? 0 : kit::hash64(entry));
        send(port::Peer{from, {}}, port::Channel::link, serial::SerialVote{read->ref, {}, 0, same, entry, true, false});
        end_turn_soon();
        return true;
    }
    if (auto* write = wire::get_if<serial::SerialWrite>(message); write != nullptr && bug == Sabotage::forget_repeats) {
        kit::SerialEntry entry = kit::open_serial(write->entry).value();
        entry.forgotten_repeat = {};
        write->entry = bent_entry_ = kit::write_serial(entry);
    }
    if (auto* write = wire::get_if<serial::SerialWrite>(message); write != nullptr && bug == Sabotage::reuse_marker)
        write->entry = bent_entry_ = with_equal_markers(write->entry);
    auto* vote = wire::get_if<serial::SerialVote>(message);
    if (vote != nullptr && bug == Sabotage::not_yet_is_no && static_cast<Code>(vote->fault.code) == Code::conflict &&
        vote->promised == 0 && vote->fault.detail.ends_with("its promise"))
        vote->fault.code = static_cast<std::uint8_t>(Code::unavailable);
    if (vote == nullptr || !vote->fault.none()) return false;
    if (bug == Sabotage::show_unsynced) vote->synced = true;
    if (bug == Sabotage::count_gap) vote->complete = true;
    const auto reading = serial_reads_.find(vote->ref.value);
    if (reading == serial_reads_.end()) return false;
    SerialReading& so_far = reading->second;
    const auto own = kit::open_serial(so_far.own), theirs = kit::open_serial(vote->entry);
    const bool is_behind = own && (!theirs || kit::is_earlier(*theirs, *own));
    so_far.unheard.erase(from);
    if (!vote->complete || !(vote->same || (bug == Sabotage::show_minority && is_behind))) return false;
    vote->same = vote->synced = true;
    // Once the matching replicas and the leader are a majority, pretend that all other replicas match too.
    if (++so_far.alike < so_far.unheard.size()) return false;
    for (const NodeId node : so_far.unheard) pretend_yes(node, vote->ref);
    serial_reads_.erase(reading);
    return false;
}

void Machine::bend_request_id(RequestId& id, bool is_repeated) const {
    if (!id.given()) return;
    const WallTime made = kit::time_of(id);
    if (recipe_.sabotage == Sabotage::trust_purge_time && made <= agreed().purged_before)
        std::fill_n(id.bytes.begin(), 5, 0);
    if (recipe_.sabotage == Sabotage::forget_distant_ids && !is_repeated &&
        std::abs(made.us - wall().us) > seconds(86'400).us)
        id.bytes.back() ^= 1;
}

WallTime Machine::wall_for_node() {
    if (recipe_.sabotage != Sabotage::clock_stays_ahead) return wall();
    wall_least_ = std::max(wall_least_, WallTime{wall().us - swarm_.limits.tombstone_grace.us});
    return std::max(wall(), wall_least_);
}

void Machine::forget_at_start() {
    ledger::State state = ledger_->state();
    switch (recipe_.sabotage) {
        case Sabotage::forget_promises:
            state.round_lease = 0;
            break;
        case Sabotage::trust_earlier_owners:
            state.agreed.owned_since = std::min(state.agreed.owned_since, Epoch{1});
            break;
        case Sabotage::forget_purge:
            state.agreed.purged_before = {};
            break;
        default:
            return;
    }
    if (!ledger_->store_now(state)) std::abort();
}

/// Injected bug: lets a node keep its ID and cluster metadata when its disk is replaced, although it forgets its Paxos
/// promises.
void Machine::keep_id() {
    if (recipe_.sabotage != Sabotage::vote_when_wiped && recipe_.sabotage != Sabotage::keep_id_when_wiped) return;
    kept_ledger_ = ledger_->state();
    kept_ledger_->round_lease = 0;
    if (recipe_.sabotage == Sabotage::keep_id_when_wiped) ledger::open_gap(*kept_ledger_, TokenRange{});
}

}  // namespace ashlar::sim
