// Coordinator: a get that lengthens the life of what it finds.
//
// It writes the entry that was read again, with later expiries and no new version. So it needs no dot and no lock, any
// node may coordinate it, and whatever has replaced a version replaces it still. The get is answered in any case: with
// the new expiries once the table's level for writes has them, else with the old ones.
#include <algorithm>

#include "kit/entry.h"
#include "request/coordinator/coordinator.h"
#include "request/coordinator/request_errors.h"

namespace ashlar::request {
namespace {

/// An older node lets an expired form of a version win over a later expiry, so it would lose a value that was touched.
constexpr std::uint8_t protocol_of_touches = 11;

/// Whether a value expires before this time.
bool expires_before(const Reading& reading, WallTime until) {
    const auto values = std::span(reading.versions).first(reading.values);
    return std::ranges::any_of(values, [until](const Version& v) { return v.expires.us != 0 && v.expires < until; });
}

/// Whether all replicas that were counted hold just what was read.
bool is_held_by_all(const Operation& op) {
    return op.asks.size() < 2 || std::ranges::all_of(op.asks, [&op](const ReplicaRequest& ask) {
               return ask.state != ReplicaRequest::State::yes || ask.hash == op.reading.gathered_hash;
           });
}

}  // namespace

bool Coordinator::begin_touch(const port::Turn& turn, base::SlotId id, View entry) {
    Operation& op = ops_.at(id);
    tables::ServedTable& table = context_.catalogue.at(op.table);
    const WallTime least = turn.now.wall + op.touch;
    const bool is_due = expires_before(reading_, least);
    // An expiry that only one replica has is that of a touch that failed, or is under way: nobody may rely on it yet.
    const bool is_unsure = !is_held_by_all(op) && expires_before(reading_, WallTime{INT64_MAX});
    if (!is_due && !is_unsure) return false;
    auto needs = table.placement->write_needs(table.table->write, op.token);
    if (!needs || table.table->read_only || common_protocol_.get() < protocol_of_touches) {
        if (is_due) counters_.touches_missed.add();
        return false;
    }
    // A quarter more, so that a value that is read all the time is written once in that quarter.
    const tables::RequestRecords records(entry);
    const Bytes later =
        is_due ? kit::with_expiry(records.plain(), turn.now.wall, least + Duration{op.touch.us / 4}) : Bytes();
    op.value = later.empty() ? Bytes(entry) : records.stand_there() ? records.before(later) : later;
    if (entry.data() != op.gathered.data()) op.gathered.assign(entry);
    op.write_level = table.table->write;
    op.write_needs = std::move(*needs);
    op.request = {};
    op.reading.count_returned_at = port::never;
    op.touched_at = turn.now.wall;
    // The client shall have the value while it still waits.
    op.deadline = turn.now.steady + Duration{(op.deadline - turn.now.steady).us / 2};
    ask_writes(turn, id, op.value);
    return true;
}

void Coordinator::end_touch(const port::Turn& turn, base::SlotId id, bool is_stored) {
    Operation& op = ops_.at(id);
    (is_stored ? counters_.touches : counters_.touches_missed).add();
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    const Result<void> opened =
        table == nullptr ? Result<void>(table_dropped())
                         : table->resolver.resolver->read(is_stored ? op.value : op.gathered, op.touched_at, reading_);
    // The answer tells what the write has achieved. Nothing of one that failed may be relied on.
    port::Achieved achieved = op.quorum.achieved();
    achieved.merged = opened && reading_.values > 1;
    if (!is_stored) achieved.synced = 0;
    op.quorum.report(achieved);
    opened ? replies_.send_found(turn, op, &reading_) : replies_.refuse(turn, op, opened.error());
    answered(turn, id);
}

}  // namespace ashlar::request
