#include "handoff/hints.h"

#include <algorithm>
#include <array>
#include <utility>

#include "kit/hash.h"
#include "kit/invariant.h"
#include "kit/text.h"
#include "wire/frame.h"

namespace ashlar::handoff {
namespace {

constexpr ScanLimits scan_limits{256, 1024 * 1024};
/// At most this many bytes of hints are in flight to one replica, even if they are only a few entries.
constexpr std::size_t given_bytes_most = 4 * 1024 * 1024;
constexpr Duration answer_within = seconds(3);
constexpr Duration pause = seconds(1);
/// The pause after the replica or the transport was overloaded.
constexpr Duration busy_pause = milliseconds(100);
/// Hints larger than this are sent over the connection for client requests, which allows larger messages.
constexpr std::size_t background_most = 1024 * 1024;
constexpr Duration recount_pause = seconds(10);
/// This many recent keys are remembered, so that a second write to one of them is not counted as another hint.
constexpr std::size_t latest_most = 16 * 1024;
constexpr Duration held_up_pause = seconds(10);

void add(Hints::Account& account, std::uint64_t bytes) {
    ++account.entries;
    account.bytes += bytes;
}
void exchange(std::uint64_t& sum, std::uint64_t before, std::uint64_t after) {
    sum = sum + after - std::min(before, sum + after);
}
void subtract_hint(Hints::Account& account, std::uint64_t bytes) {
    if (account.entries != 0) --account.entries;
    account.bytes -= std::min(account.bytes, bytes);
}

/// Whether the hint must stay here because its key has no usable replica: all that serve reads were force-removed, or
/// the table has none. The hint may then be the only copy of an acknowledged write. It is delivered only once a live
/// node has taken the partition over. A node that is merely planned as a replica would discard the write if a later
/// plan chose other nodes.
bool awaits_owner(tables::Catalogue& catalogue, const OpenHint& hint) {
    tables::ServedTable* table = catalogue.find(hint.table);
    if (table == nullptr || hint.entry.empty()) return false;
    const Walk& walk = table->placement->walk(hint.token);
    return std::none_of(walk.nodes.begin(), walk.nodes.begin() + walk.owners,
                        [&catalogue](NodeId owner) { return catalogue.may_own(owner); });
}

}  // namespace

Hints::Hints(StorageEngine& engine, port::Works& works, member::Members& members, tables::Catalogue& catalogue,
             const port::Limits& limits, Log& log, Meter& meter, std::uint64_t first_ref)
    : engine_(engine),
      works_(works),
      members_(members),
      catalogue_(catalogue),
      limits_(limits),
      log_(log),
      stored_(meter.metric("ashlar_hints_stored_total", "Hints stored for replicas that missed a write.",
                           "hints_stored", "hints_kept")),
      delivered_(meter.metric("ashlar_hints_delivered_total", "Hints delivered to their target replicas.",
                              "hints_delivered", "hints_paid")),
      dropped_(meter.metric("ashlar_hints_dropped_total",
                            "Hints dropped for lack of space. Anti-entropy repairs these writes.")),
      rerouted_(meter.metric("ashlar_hints_rerouted_total", "Hints redirected to new replicas after a ring change.")),
      refs_(first_ref) {}

Result<void> Hints::admit(const tables::HintWrite& record) {
    const auto earlier = latest_.find(kit::hash64(record.where()));
    const std::uint64_t replaced = earlier == latest_.end() ? 0 : earlier->second;
    if (bytes_ + record.bytes() <= limits_.hint_bytes + replaced) return {};
    // Keys that were written repeatedly may have been counted twice, so schedule a recount, which may find room.
    count_at_ = std::min(count_at_, counted_at_ + recount_pause);
    return fail(Code::overloaded,
                kit::text("hints already use ", bytes_, " bytes, and ", record.bytes(),
                          " more would exceed the limit of ", limits_.hint_bytes, " (limits.hint_bytes)"));
}

void Hints::kept(NodeId owner, const tables::HintWrite& record) {
    Queue& queue = queues_[owner];
    queue.open = true;
    stored_.add();
    if (latest_.size() >= latest_most) latest_.clear();
    const auto [latest, is_new] = latest_.try_emplace(kit::hash64(record.where()), record.bytes());
    // A second hint for the same key replaces the first, so only the size changes.
    const std::uint64_t replaced = is_new ? 0 : std::exchange(latest->second, record.bytes());
    for (Account* account : {&queue.account, &queue.added, &queue.added_since_count}) {
        account->entries += is_new ? 1 : 0;
        exchange(account->bytes, replaced, record.bytes());
    }
    exchange(bytes_, replaced, record.bytes());
}

void Hints::store(NodeId owner, const EntryKey& key, View entry, bool held) {
    const auto record = tables::HintWrite::pending(tables::HintKey{owner, key}, entry, engine_.applied() + 1);
    const std::array<Write, 2> writes{record.write(), Write{key, entry}};
    if (admit(record) && engine_.apply(std::span<const Write>(writes.data(), held ? 1 : 2)))
        kept(owner, record);
    else
        mark_missed(owner, key);
}

std::map<NodeId, Hints::Account> Hints::accounts() const {
    std::map<NodeId, Account> out;
    for (const auto& [owner, queue] : queues_)
        if (queue.account.entries != 0 || !queue.missed.empty())
            out[owner] = Account{queue.account.entries, queue.account.bytes, queue.missed.size()};
    return out;
}

std::uint64_t Hints::entries() const {
    std::uint64_t sum = 0;
    for (const auto& [owner, queue] : queues_) sum += queue.account.entries;
    return sum;
}

bool Hints::Queue::has_room() const {
    return in_flight.size() < pace.window() && bytes_in_flight < given_bytes_most;
}

bool Hints::Queue::wants() const {
    if (!open || scanning || !has_room()) return false;
    // A new scan would find the hints in flight again, so it waits until they have been acknowledged.
    return !ready.empty() || !cursor.empty() || in_flight.empty();
}

bool Hints::Queue::is_done() const {
    return !open && !scanning && account.entries == 0 && in_flight.empty() && acknowledged.empty() && missed.empty();
}

/// Removes the empty queues of nodes that have left the ring, because each iteration of the loop visits all queues.
void Hints::forget_replaced() {
    std::erase_if(queues_, [this](const auto& queue) { return queue.second.is_done() && replaced(queue.first); });
}

Instant Hints::due() const {
    if (stopped_) return port::never;
    Instant due = count_at_;
    for (const auto& [owner, queue] : queues_) {
        if (!queue.in_flight.empty()) due = std::min(due, queue.answer_by);
        // A replica that is down is checked again when the membership changes, or after a pause.
        if (queue.wants()) due = std::min(due, queue.not_before);
    }
    return due;
}

void Hints::pump(const port::Turn& turn) {
    if (stopped_) return;
    pumped_at_ = turn.now.steady;
    if (count_at_ <= turn.now.steady) count_all(turn);
    const bool changed = members_changes_ != members_.changes();
    members_changes_ = members_.changes();
    if (std::exchange(epoch_, catalogue_.ring()->epoch) != catalogue_.ring()->epoch) forget_replaced();
    split_marks();
    for (auto& [owner, queue] : queues_) {
        if (!queue.in_flight.empty() && queue.answer_by <= turn.now.steady) {
            // The hints or their acknowledgements were lost. The hints are still pending, so a later scan finds them.
            forget_in_flight(turn, queue);
            queue.pace.lost();
        }
        // Hints that were sent while the replica was unreachable or restarting are most likely lost. Send them again
        // without waiting for the timeout, because delivering a hint twice is harmless.
        const bool is_back = changed && note_state(owner, queue);
        if (is_back) forget_in_flight(turn, queue);
        if (is_back || (changed && queue.away)) queue.not_before = turn.now.steady;
        if (!queue.wants() || turn.now.steady < queue.not_before) continue;
        if (replaced(owner)) {
            reroute(turn, queue);
            if (turn.now.steady >= queue.not_before && queue.wants()) scan(turn, owner, queue);
            continue;
        }
        queue.away =
            members_.state(owner) == PeerState::down || members_.peer(owner, port::Channel::background).address.empty();
        if (queue.away) {
            queue.not_before = turn.now.steady + pause;
            continue;
        }
        while (!queue.acknowledged.empty() && close_record(queue.acknowledged.back())) queue.acknowledged.pop_back();
        if (!queue.acknowledged.empty()) {
            queue.not_before = turn.now.steady + busy_pause;
            continue;
        }
        if (!queue.ready.empty()) deliver(turn, owner, queue);
        if (queue.ready.empty() && queue.wants()) scan(turn, owner, queue);
    }
}

/// Returns true if the replica has become reachable or has restarted since the last call.
bool Hints::note_state(NodeId owner, Queue& queue) const {
    const wire::RosterEntry* entry = members_.entry(owner);
    const std::uint32_t incarnation = entry == nullptr ? 0 : entry->incarnation;
    const PeerState state = members_.state(owner);
    const bool was_heard = std::exchange(queue.heard, state == PeerState::alive || state == PeerState::slow);
    const bool is_new = std::exchange(queue.incarnation, incarnation) != incarnation;
    return queue.heard && (is_new || !was_heard);
}

void Hints::forget_in_flight(const port::Turn& turn, Queue& queue) {
    queue.in_flight.clear();
    queue.bytes_in_flight = 0;
    queue.not_before = turn.now.steady + pause;
}

void Hints::count_all(const port::Turn& turn) {
    count_at_ = port::never;
    counted_at_ = turn.now.steady;
    for (auto& [owner, queue] : queues_) queue.added_since_count = {};
    latest_.clear();  // The hints in `latest_` may now be delivered, so another write to their keys counts as new.
    auto work = std::make_unique<HintScan>(engine_.snapshot(), NodeId{}, Bytes(), ScanLimits{});
    HintScan* scan = work.get();
    auto counted = [this, scan](const port::Turn& later, const Result<void>& outcome) {
        // A failed scan is retried, because nothing else finds the hints stored before this node started.
        if (!outcome) return note_unreadable(later, outcome.error());
        some_unread_ = !scan->incomplete_reason.empty();
        if (some_unread_)
            note_all_unreadable(later, scan->incomplete_reason);
        else
            unread_.clear();
        for (const auto& [owner, count] : scan->counts) queues_[owner].open = true;
        for (const HintScan::Mark& mark : scan->marks) {
            const Token last = mark.last != 0 ? mark.last : partition_around(mark.token).last;
            if (queues_[mark.owner].missed.try_emplace({mark.table, mark.token}, Mark{last, pumped_at_}).second)
                marks_split_in_ = {};
        }
        bytes_ = 0;
        counted_ = true;
        for (auto& [owner, queue] : queues_) {
            auto found = scan->counts.find(owner);
            const HintScan::Count count = found == scan->counts.end() ? HintScan::Count{} : found->second;
            const Account& since = queue.added_since_count;
            queue.account = Account{count.entries + since.entries, count.bytes + since.bytes, 0};
            bytes_ += queue.account.bytes;
        }
    };
    works_.start(turn, port::WorkQueue::background_read, std::move(work), counted);
}

void Hints::scan(const port::Turn& turn, NodeId owner, Queue& queue) {
    // If the last scan left undeliverable hints, pause before the next, which would only find the same hints.
    if (queue.cursor.empty() && queue.held_up != 0 && turn.now.steady < queue.pass_ended + held_up_pause) {
        queue.not_before = queue.pass_ended + held_up_pause;
        return;
    }
    queue.scanning = true;
    latest_.clear();
    if (queue.cursor.empty()) {
        queue.seen = queue.added = {};
        queue.held_up = queue.unreadable = 0;
    }
    auto work = std::make_unique<HintScan>(engine_.snapshot(), owner, queue.cursor, scan_limits);
    HintScan* scan = work.get();
    works_.start(turn, port::WorkQueue::background_read, std::move(work),
                 [this, owner, scan](const port::Turn& later, const Result<void>& outcome) {
                     Queue& found = queues_[owner];
                     found.scanning = false;
                     found.not_before = later.now.steady;
                     if (outcome) return scanned(later, owner, *scan);
                     found.not_before = later.now.steady + pause;
                     note_unreadable(later, outcome.error());
                 });
}

/// Handles a failure to read the stored hints. It reports the problem and schedules another count, which clears the
/// report once the hints can be read.
void Hints::note_unreadable(const port::Turn& turn, const Error& why) {
    count_at_ = std::min(count_at_, turn.now.steady + pause);
    some_unread_ = false;
    report_unreadable("cannot read the stored hints, so the count of pending hints may be too low: " + why.detail);
}

/// Handles hint records in a damaged block. The other hints are still delivered, and the block can then be discarded
/// (repair/bad_block_repair.h).
void Hints::note_all_unreadable(const port::Turn& turn, const std::string& why) {
    count_at_ = std::min(count_at_, turn.now.steady + recount_pause);
    some_unread_ = true;
    report_unreadable("cannot read some stored hints, so the count of pending hints may be too low: " + why);
}

void Hints::report_unreadable(std::string text) {
    if (text != unread_) log_.write(LogLevel::error, text);
    unread_ = std::move(text);
}

void Hints::scanned(const port::Turn& turn, NodeId owner, HintScan& scan) {
    Queue& queue = queues_[owner];
    for (const OpenHint& hint : scan.open) add(queue.seen, hint.key.size() + hint.entry.size());
    if (!scan.incomplete_reason.empty()) note_all_unreadable(turn, scan.incomplete_reason);
    queue.unreadable += scan.unreadable;
    if (scan.unreadable != 0) hold_up(owner, queue, scan.unreadable, scan.why);
    std::reverse(scan.open.begin(), scan.open.end());
    queue.ready = std::move(scan.open);
    queue.cursor = scan.ended ? Bytes() : scan.last;
    if (scan.ended) {
        // A complete scan gives the exact number of pending hints, to which those stored meanwhile are added.
        bytes_ -= std::min(bytes_, queue.account.bytes);
        queue.account =
            Account{queue.seen.entries + queue.added.entries + queue.held_up, queue.seen.bytes + queue.added.bytes, 0};
        bytes_ += queue.account.bytes;
        queue.pass_ended = turn.now.steady;
        if (queue.account.entries == 0) {
            queue.open = false;
            const std::string id = kit::hex16(owner.value);
            log_.write_fields(LogLevel::info, kit::text("all hints for node ", id, " have been delivered"),
                              {{"peer_id", id}});
        }
    }
    if (!queue.ready.empty() && !replaced(owner)) deliver(turn, owner, queue);
}

void Hints::hold_up(NodeId owner, Queue& queue, std::uint64_t entries, View why) {
    queue.held_up += entries;
    const std::string id = kit::hex16(owner.value);
    log_.write_fields(LogLevel::error,
                      kit::text(entries, " hints for node ", id, " cannot be delivered and remain pending: ", why),
                      {{"peer_id", id}});
}

/// Leaves a hint in storage for a later scan, and returns true, if all replicas of its key were force-removed.
bool Hints::hold_for_next_owner(Queue& queue, const OpenHint& hint) {
    if (!awaits_owner(catalogue_, hint)) return false;
    subtract_hint(queue.seen, hint.key.size() + hint.entry.size());
    ++queue.held_up;
    return true;
}

void Hints::deliver(const port::Turn& turn, NodeId owner, Queue& queue) {
    if (queue.in_flight.empty()) note_state(owner, queue);
    while (!queue.ready.empty() && queue.has_room()) {
        OpenHint hint = std::move(queue.ready.back());
        queue.ready.pop_back();
        if (hint.entry.empty()) {
            if (!close_record(hint)) return postpone(turn, queue);
            continue;
        }
        if (hold_for_next_owner(queue, hint)) continue;
        // The partition has moved, so the write must go to its current replicas.
        if (!owns(owner, hint)) {
            if (!store_for_current_owners(hint) || !close_record(hint)) return postpone(turn, queue);
            continue;
        }
        if (hint.key.size() + hint.entry.size() > wire::entry_bytes_max) {
            subtract_hint(queue.seen, hint.key.size() + hint.entry.size());
            hold_up(owner, queue, 1,
                    kit::text("an entry of ", hint.entry.size(),
                              " bytes is too large to send between nodes; resolve its siblings"));
            continue;
        }
        std::uint64_t ref = ++refs_;
        port::Channel channel = hint.entry.size() > background_most ? port::Channel::link : port::Channel::background;
        if (!turn.effects.send(members_.peer(owner, channel), channel,
                               wire::PushHint{wire::Ref{ref}, hint.entry_key(), hint.entry})) {
            queue.ready.push_back(std::move(hint));
            queue.not_before = turn.now.steady + busy_pause;
            return;
        }
        if (queue.in_flight.empty()) queue.answer_by = turn.now.steady + answer_within;
        queue.bytes_in_flight += hint.entry.size();
        queue.in_flight.emplace(ref, std::move(hint));
    }
}

void Hints::hear(const port::Turn& turn, NodeId from, const wire::HintAck& acknowledged) {
    auto at = queues_.find(from);
    if (at == queues_.end()) return;
    Queue& queue = at->second;
    auto in_flight = queue.in_flight.find(acknowledged.ref.value);
    if (in_flight == queue.in_flight.end()) return;
    if (acknowledged.fault.none()) {
        in_flight->second.acknowledged_by = from;
        // If the delivery cannot be recorded on disk, remember it in memory instead of sending the hint again.
        // Otherwise two nodes with full disks would keep sending each other the same hints.
        if (!close_record(in_flight->second)) queue.acknowledged.push_back(in_flight->second);
        queue.answer_by = turn.now.steady + answer_within;
        // This node has clients too, so its own load also slows the delivery.
        queue.pace.answered(std::max(acknowledged.load_milli, members_.self().load_milli));
    } else {
        queue.pace.refused();
        const bool overloaded = acknowledged.fault.code == static_cast<std::uint8_t>(Code::overloaded);
        queue.not_before = turn.now.steady + (overloaded ? busy_pause : pause);
    }
    queue.bytes_in_flight -= std::min(queue.bytes_in_flight, in_flight->second.entry.size());
    queue.in_flight.erase(in_flight);
}

/// Redirects the hints for a node that is no longer a member to the current replicas of their keys.
void Hints::reroute(const port::Turn& turn, Queue& queue) {
    while (!queue.ready.empty()) {
        OpenHint hint = std::move(queue.ready.back());
        queue.ready.pop_back();
        if (hold_for_next_owner(queue, hint)) continue;
        const bool owed_instead = hint.entry.empty() || store_for_current_owners(hint);
        if (!owed_instead || !close_record(hint)) return postpone(turn, queue);
    }
}

/// Whether the node is still a replica of the hint's key. For a dropped table it returns true, so the hint is sent.
bool Hints::owns(NodeId owner, const OpenHint& hint) {
    const std::vector<NodeId> owners = catalogue_.owners(hint.table, hint.token);
    return owners.empty() || std::ranges::count(owners, owner) != 0;
}

/// Pauses the delivery because the engine is rejecting writes. The hints stay pending, so a later scan finds them.
void Hints::postpone(const port::Turn& turn, Queue& queue) {
    queue.ready.clear();
    queue.not_before = turn.now.steady + pause;
}

bool Hints::store_for_current_owners(OpenHint& hint) {
    std::vector<NodeId> owners = catalogue_.owners(hint.table, hint.token);
    std::erase(owners, members_.self().node);
    if (owners.empty()) return true;
    std::vector<tables::HintWrite> records;
    for (NodeId owner : owners)
        records.push_back(
            tables::HintWrite::pending(tables::HintKey{owner, hint.entry_key()}, hint.entry, engine_.applied() + 1));
    std::vector<Write> writes;
    for (const tables::HintWrite& record : records) writes.push_back(record.write());
    if (!engine_.apply(writes)) return false;
    // The new hints replace one that was already within limits.hint_bytes, so that limit is not checked again.
    for (std::size_t i = 0; i < owners.size(); ++i) kept(owners[i], records[i]);
    rerouted_.add();
    hint.is_redirected = true;
    return true;
}

bool Hints::is_still_needed(const OpenHint& hint) {
    if (hint.acknowledged_by == hint.owner || hint.is_redirected) return false;
    if (hint.entry.empty() || catalogue_.find(hint.table) == nullptr) return false;
    // If this node has become the only replica, the entry is already where it belongs.
    return catalogue_.owners(hint.table, hint.token) != std::vector<NodeId>{members_.self().node};
}

bool Hints::close_record(const OpenHint& hint) {
    kit::invariant(!is_still_needed(hint), "a hint is closed only after it was acknowledged or redirected");
    const auto record = tables::HintWrite::delivered(hint.where, hint.pending);
    const Write write = record.write();
    // If this write is refused or lost, the hint stays pending and is delivered again.
    if (!engine_.apply(std::span<const Write>(&write, 1))) return false;
    delivered_.add();
    Queue& queue = queues_[hint.owner];
    std::uint64_t bytes = hint.key.size() + hint.entry.size();
    subtract_hint(queue.account, bytes);
    subtract_hint(queue.seen, bytes);
    bytes_ -= std::min(bytes_, bytes);
    return true;
}

}  // namespace ashlar::handoff
