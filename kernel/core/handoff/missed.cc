// Marks the partitions in which a replica has missed writes, because their hints exceeded the limit or were lost in a
// damaged block. A mark stays until anti-entropy has verified that the partition's replicas are in sync. When a
// partition is split, so is its mark, because verifying one part says nothing about the others.
#include "handoff/hints.h"
#include "kit/text.h"

namespace ashlar::handoff {

/// Durably records that a replica has missed a write in the key's partition. These few records need no size limit.
void Hints::mark_missed(NodeId owner, const EntryKey& key) {
    dropped_.add();
    const TokenRange tokens = partition_around(key.token);
    if (add_mark(queues_[owner], key.table, tokens, pumped_at_))
        store_marks({mark_of(owner, {key.table, tokens.first})});
}

TokenRange Hints::partition_around(Token token) const {
    const Ring& ring = *catalogue_.ring();
    return ring.claims.empty() ? TokenRange{} : ring.range_of(ring.partition_of(token));
}

/// Records missed writes in a token range. Returns whether the record is new or has grown, and so must be stored.
bool Hints::add_mark(Queue& queue, TableId table, const TokenRange& tokens, Instant at) {
    const auto [place, is_new] = queue.missed.try_emplace({table, tokens.first}, Mark{tokens.last, at});
    Mark& mark = place->second;
    const bool grows = mark.last < tokens.last;
    mark = {std::max(mark.last, tokens.last), std::max(mark.at, at)};
    return is_new || grows;
}

/// Splits each record of missed writes that covers several partitions into one per partition. The stored record of the
/// first partition keeps its whole range, so a crash before the new records are durable loses nothing.
void Hints::split_marks() {
    if (std::exchange(marks_split_in_, catalogue_.ring()->epoch) == catalogue_.ring()->epoch) return;
    std::vector<tables::HintWrite> records;
    for (auto& [owner, queue] : queues_) {
        // The loop also visits the ranges that it adds, and splits them further.
        for (auto& [where, mark] : queue.missed) {
            const Token last = partition_around(where.second).last;
            if (mark.last <= last) continue;
            const TokenRange rest{last + 1, std::exchange(mark.last, last)};
            if (add_mark(queue, where.first, rest, mark.at))
                records.push_back(mark_of(owner, {where.first, rest.first}));
        }
    }
    if (!records.empty()) store_marks(records);
}

tables::HintWrite Hints::mark_of(NodeId owner, const std::pair<TableId, Token>& where) const {
    const TokenRange tokens{where.second, queues_.at(owner).missed.at(where).last};
    return tables::HintWrite::mark(owner, where.first, tokens, engine_.applied() + 1);
}

void Hints::store_marks(const std::vector<tables::HintWrite>& marks) {
    std::vector<Write> writes;
    for (const tables::HintWrite& mark : marks) writes.push_back(mark.write());
    // If the engine refuses the write, the missed writes are remembered only until this node stops.
    if (!engine_.apply(writes))
        log_.write(LogLevel::error, "cannot record that a replica has missed writes: the disk is rejecting writes");
}

void Hints::lost(const std::vector<std::pair<TableId, Token>>& partitions) {
    if (!all_delivered())
        for (const auto& [table, token] : partitions)
            for (const NodeId owner : catalogue_.owners(table, token))
                if (owner != members_.self().node) add_mark(queues_[owner], table, partition_around(token), pumped_at_);
    // The records of missed writes are stored beside the hints, so the lost block may have held some. Write them again.
    std::vector<tables::HintWrite> marks;
    for (const auto& [owner, queue] : queues_)
        for (const auto& [where, mark] : queue.missed) marks.push_back(mark_of(owner, where));
    if (!marks.empty()) store_marks(marks);
    count_at_ = pumped_at_;
}

std::string Hints::problem() const {
    if (!unread_.empty()) return unread_;
    std::string who;
    bool away = false;
    for (const auto& [owner, queue] : queues_) {
        if (queue.missed.empty()) continue;
        const wire::RosterEntry* entry = members_.entry(owner);
        who += kit::text(who.empty() ? "" : ", ", entry == nullptr ? kit::hex16(owner.value) : entry->name,
                         " has missed writes in ", queue.missed.size(), " partitions");
        away = away || members_.state(owner) == PeerState::down;
    }
    if (who.empty()) return {};
    return kit::text(
        who, ": hints exceeded limits.hint_bytes or were lost in a damaged block; ",
        away ? "anti-entropy will repair the data once all replicas are up" : "anti-entropy is repairing the data");
}

bool Hints::all_delivered() const {
    for (const auto& [owner, queue] : queues_)
        if (queue.open || queue.account.entries != 0 || !queue.in_flight.empty()) return false;
    return counted_ && unread_.empty();
}

bool Hints::holds_none_for(NodeId owner) const {
    const auto queue = queues_.find(owner);
    return counted_ && (queue == queues_.end() ||
                        (!queue->second.open && queue->second.account.entries == 0 && queue->second.in_flight.empty()));
}

bool Hints::Queue::delivered_what_it_can() const {
    return account.entries == unreadable && (!open || unreadable != 0) && in_flight.empty();
}

bool Hints::readable_are_delivered() const {
    for (const auto& [owner, queue] : queues_)
        if (!queue.delivered_what_it_can()) return false;
    return counted_ && (unread_.empty() || some_unread_);
}

std::vector<std::pair<TableId, Token>> Hints::missed() const {
    std::vector<std::pair<TableId, Token>> out;
    for (const auto& [owner, queue] : queues_)
        for (const auto& [where, mark] : queue.missed) out.push_back(where);
    return out;
}

void Hints::forget_missed(TableId table, const TokenRange& tokens, Instant then) {
    split_marks();
    for (auto& [owner, queue] : queues_) {
        for (auto at = queue.missed.lower_bound({table, tokens.first});
             at != queue.missed.end() && at->first.first == table && at->first.second <= tokens.last;) {
            const EntryKey marked{at->first.second, table, {}};
            // Keep the record if a write was missed after the comparison began, because that write was not compared.
            if (then <= at->second.at) {
                ++at;
                continue;
            }
            const auto record = tables::HintWrite::delivered(tables::encode_hint_key(tables::HintKey{owner, marked}),
                                                             engine_.applied());
            const Write write = record.write();
            if (!engine_.apply(std::span<const Write>(&write, 1))) return;
            at = queue.missed.erase(at);
        }
    }
}

}  // namespace ashlar::handoff
