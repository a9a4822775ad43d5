// The part of Machine that loads the files of the change logs, and injects bugs into watches and change feeds.
#include <algorithm>

#include "access/guard.h"
#include "features/feed/position.h"
#include "kit/hash.h"
#include "machine.h"
#include "node/interfaces.h"

namespace ashlar::sim {
namespace {

const std::string seal_path = "feed/seal";

/// Changes a feed position to claim that the follower has read the whole change log of `node`.
void pretend_read(feed::Position& position, NodeId node) {
    auto log = std::ranges::lower_bound(position.logs, node, {}, &feed::LogCursor::node);
    if (log == position.logs.end() || log->node != node) log = position.logs.insert(log, feed::LogCursor{node});
    log->state = feed::LogCursor::State::complete;
    log->epoch = Epoch{~std::uint64_t{0}};
}

}  // namespace

Result<void> Machine::take_feed_files(const ledger::State& before, bool is_data_kept) {
    if (!recipe_.has_feed_files) return {};
    feed_files_ = std::make_unique<feed::LogFiles>(*ledger_disk_);
    if (recipe_.sabotage != Sabotage::seal_outlives_start) return feed_files_->recover(before, is_data_kept);
    if (before.clean) {
        bent_feed_.seal = disk_->contents("node/" + seal_path);
        bent_feed_.sealed_by = before;
    } else if (auto file = ledger_disk_->create(seal_path)) {
        (void)(*file)->append(bent_feed_.seal);
    }
    return feed_files_->recover(bent_feed_.sealed_by, is_data_kept);
}

bool Machine::bend_feed_call(const OwnedOrder& order, const Answered& answered) {
    const auto is_reply = [](const OwnedAnswer& answer) { return answer.kind == OwnedAnswer::Kind::reply; };
    if (!port::may_wait(order.call) || !order.position) return false;
    if (recipe_.sabotage == Sabotage::ignore_mark && order.call == port::Call::wait_for_write) {
        OwnedOrder at_once = order;
        at_once.following.wait = Duration{0};
        deliver(at_once, [=, this](const OwnedAnswer& present) {
            OwnedOrder marked = order;
            marked.position = present.position;
            is_reply(present) ? deliver(marked, answered) : answered(present);
        });
    } else if (recipe_.sabotage == Sabotage::wait_outlives_epoch) {
        deliver(order, [=, this, until = agenda_.now() + order.following.wait](const OwnedAnswer& answer) {
            const bool was_ended_by_epoch = is_reply(answer) && answer.has_epoch_changed && answer.items.empty();
            agenda_.at(was_ended_by_epoch ? until : agenda_.now(), [=] { answered(answer); });
        });
    } else if (recipe_.sabotage == Sabotage::deliver_scanned_value && order.call == port::Call::changes) {
        OwnedOrder scan;
        scan.call = port::Call::scan;
        scan.table = order.table;
        scan.consistency = Consistency{Level::all, 0};
        deliver(scan, [=, this](const OwnedAnswer& scanned) {
            deliver(order, [answered, scanned](OwnedAnswer page) {
                const bool is_snapshot = page.followed.snapshot_milli || page.followed.snapshot_ends;
                for (OwnedAnswer::One& item : page.items)
                    for (const OwnedAnswer::One& listed : scanned.items)
                        if (is_snapshot && listed.key == item.key) item = listed;
                answered(page);
            });
        });
    } else if (recipe_.sabotage == Sabotage::ignore_unread_logs && order.call == port::Call::changes) {
        deliver(order, [answered, position = *order.position](OwnedAnswer answer) {
            if (answer.failure.error.detail.starts_with("the feed cannot catch up")) {
                answer.kind = OwnedAnswer::Kind::reply;
                answer.position = position;
                answer.followed.is_caught_up = true;
            }
            answered(answer);
        });
    } else {
        return false;
    }
    return true;
}

void Machine::bend_position(const OwnedOrder& order, Bytes& bytes) {
    const Sabotage bug = recipe_.sabotage;
    if (bug == Sabotage::none || order.call != port::Call::changes) return;
    auto position = feed::decode_position(bytes);
    if (!position) return;
    bent_feed_.with_gap.clear();
    for (feed::LogCursor& log : position->logs) {
        if (log.has_gap()) bent_feed_.with_gap.insert(log.node);
        if (bug == Sabotage::stop_at_unreadable_key && log.held != 0) log.next = std::exchange(log.held, 0);
        if (bug == Sabotage::forget_unreadable_key) log.held = 0;
        if (bug == Sabotage::judge_by_present_ring && agreed().member(log.node) != nullptr)
            log.epoch = log.gap_since = agreed().epoch();
    }
    for (const ledger::Departure& departure : agreed().departures.list) {
        const bool is_known = std::ranges::count(position->logs, departure.node, &feed::LogCursor::node) != 0;
        if (position->epoch < departure.epoch &&
            bug == (is_known ? Sabotage::ignore_departed_log : Sabotage::ignore_unseen_members))
            pretend_read(*position, departure.node);
    }
    if (const port::Table* table = access::table_named(agreed(), order.table);
        table != nullptr && bug == Sabotage::accept_dropped_position)
        position->table = table->id;
    bytes = feed::encode_position(*position);
}

void Machine::bend_feed(NodeId from, wire::Message& message) {
    const Sabotage bug = recipe_.sabotage;
    if (bug == Sabotage::none) return;
    if (auto* log = wire::get_if<feed::LogResponse>(message)) {
        if (bug == Sabotage::heal_gap_unverified) log->is_gap_repaired = true;
        if (bug == Sabotage::trust_log_with_gap) log->has_gap = false;
        const bool is_new_gap = log->has_gap && bent_feed_.with_gap.insert(from).second;
        if (bug == Sabotage::tolerate_two_gaps && is_new_gap && bent_feed_.with_gap.size() == 2) log->has_gap = false;
    } else if (auto* read = std::get_if<wire::ReadResponse>(&message)) {
        if (bug == Sabotage::skip_write_back) bent_feed_.read_entries.insert(kit::hash64(read->entry));
        if (bent_feed_.ignored_reads.erase({from, read->ref.value}) == 0) return;
        read->entry = {};
        read->digest = 0;
    }
}

bool Machine::is_joint(Token token) const {
    return topology().span_of(token).stage == port::MoveStage::joint;
}

/// Injects bugs into a feed's reads: ignores the new replicas of a moving partition, or fakes the acknowledgement of a
/// write-back, which is a write of an entry that was just read. Returns true if the message must not be sent.
bool Machine::bends_feed_read(const port::Peer& to, const wire::Message& message) {
    if (const auto* read = std::get_if<wire::ReadRequest>(&message);
        read != nullptr && recipe_.sabotage == Sabotage::read_former_replicas && is_joint(read->key.token) &&
        is_next_owner(to.node, read->key))
        bent_feed_.ignored_reads.emplace(to.node, read->ref.value);
    const auto* write = std::get_if<wire::WriteRequest>(&message);
    if (write == nullptr || recipe_.sabotage != Sabotage::skip_write_back ||
        !bent_feed_.read_entries.contains(kit::hash64(write->entry)))
        return false;
    later(Duration{0}, [this, node = to.node, ref = write->ref] {
        wire::Message stored = wire::WriteResponse{ref, {}, true};
        step(port::Heard{wire::Sender{node, 0}, port::Channel::link, &stored});
    });
    return true;
}

/// Records the keys whose last write an injected bug omits from the change log. bend_log() then hides these keys.
void Machine::bend_recording(const Write& write) {
    if (!up()) return;
    const Sabotage bug = recipe_.sabotage;
    const bool is_unrecorded =
        (bug == Sabotage::record_only_when_read && is_next_owner(self_.node, write.key) && is_joint(write.key.token)) ||
        (bug == Sabotage::refill_unrecorded && gaps_milli() != 0) ||
        (bug == Sabotage::touch_unrecorded && is_touched(write.entry));
    if (is_unrecorded)
        bent_feed_.unrecorded_keys.emplace(write.key.key);
    else if (!bent_feed_.unrecorded_keys.empty())
        bent_feed_.unrecorded_keys.erase(Bytes(write.key.key));
}

const wire::Message& Machine::bend_log(const wire::Message& message, wire::Message& room) const {
    if (bent_feed_.unrecorded_keys.empty() || !wire::holds_one_of<feed::LogResponse>(message)) return message;
    room = message;
    std::erase_if(wire::get_if<feed::LogResponse>(room)->records,
                  [this](const feed::LogRecord& record) { return bent_feed_.unrecorded_keys.contains(record.key); });
    return room;
}

}  // namespace ashlar::sim
