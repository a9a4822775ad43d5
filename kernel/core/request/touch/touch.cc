#include "request/touch/touch.h"

#include <algorithm>

#include "kit/entry.h"
#include "request/coordinator/operation/request_errors.h"

namespace ashlar::request {
namespace {

/// TTL-extending gets need this protocol on all nodes, since older nodes prefer an expired copy to an extended one.
constexpr std::uint8_t protocol_of_touches = 11;

bool expires_before(const Reading& reading, WallTime until) {
    const auto values = std::span(reading.versions).first(reading.values);
    return std::ranges::any_of(values, [until](const Version& v) { return v.expires.us != 0 && v.expires < until; });
}

/// Whether every replica that responded successfully holds exactly the merged entry that the read produced.
bool is_held_by_all(const Operation& op) {
    return op.asks.size() < 2 || std::ranges::all_of(op.asks, [&op](const ReplicaRequest& ask) {
               return ask.state != ReplicaRequest::State::yes || ask.hash == op.reading.gathered_hash;
           });
}

}  // namespace

Touch::Touch(const AdmissionContext& context, CommonProtocol& protocol, Replies& replies, Meter& meter)
    : context_(context),
      protocol_(protocol),
      replies_(replies),
      touches_(meter.metric("ashlar_touches_total", "Gets that extended a value's TTL.")),
      missed_(meter.metric("ashlar_touches_missed_total",
                           "Gets that failed to extend a TTL because of too few replicas, a read-only table or a "
                           "node older than 0.8.0.")) {}

bool Touch::prepare(const port::Turn& turn, Operation& op, View entry, const Reading& reading) {
    tables::ServedTable& table = context_.catalogue.at(op.table);
    const WallTime least = turn.now.wall + op.touch;
    const bool is_due = expires_before(reading, least);
    // If replicas differ, an earlier TTL extension may have missed the write quorum, so the entry is written again.
    const bool is_unsure = !is_held_by_all(op) && expires_before(reading, WallTime{INT64_MAX});
    if (!is_due && !is_unsure) return false;
    auto needs = table.placement->write_needs(table.table->write, op.token);
    const bool is_frozen = table.table->read_only || table.table->mirror_target;
    if (!needs || is_frozen || protocol_.get() < protocol_of_touches) {
        if (is_due) missed_.add();
        return false;
    }
    // Sets 125% of the requested TTL, so that further gets need no write until the extra 25% has passed.
    const tables::RequestRecords records(entry);
    const Bytes later =
        is_due ? kit::with_expiry(records.plain(), turn.now.wall, least + Duration{op.touch.us / 4}) : Bytes();
    op.value = later.empty() ? Bytes(entry) : records.are_present() ? records.before(later) : later;
    if (entry.data() != op.gathered.data()) op.gathered.assign(entry);
    // The request's consistency concerns only the read. A session that is read strictly must still be extended.
    op.strict = op.strict && table.table->owners_only;
    op.write_level = table.table->write;
    op.write_needs = std::move(*needs);
    op.request = {};
    op.reading.count_returned_at = port::never;
    op.touched_at = turn.now.wall;
    // The write gets half of the remaining time, so that the client receives the value even if the write times out.
    op.deadline = turn.now.steady + Duration{(op.deadline - turn.now.steady).us / 2};
    return true;
}

Result<void> Touch::prepare_write_back(const port::Turn& turn, Operation& op, View entry) {
    auto needs = context_.catalogue.at(op.table).placement->write_needs(op.read_level, op.token);
    if (!needs) return needs.error();
    op.value.assign(entry);
    op.write_level = op.read_level;
    op.write_needs = std::move(*needs);
    op.sync = Sync::always;
    op.reading.count_returned_at = port::never;
    op.touched_at = op.target->expiry_time(turn.now);
    return {};
}

void Touch::reply(const port::Turn& turn, Operation& op, bool is_stored) {
    if (!op.read_options.writes_back) (is_stored ? touches_ : missed_).add();
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    const Result<void> opened =
        table == nullptr ? Result<void>(table_dropped())
                         : table->resolver.resolver->read(is_stored ? op.value : op.gathered, op.touched_at, reading_);
    // Reports the replica counts of the write, not of the read. If the write failed, no replica counts as synced.
    port::Achieved achieved = op.quorum.achieved();
    achieved.merged = opened && reading_.values > 1;
    if (!is_stored) achieved.synced = 0;
    op.quorum.report(achieved);
    opened ? replies_.send_found(turn, op, &reading_) : op.target->refuse(turn, op, opened.error());
}

}  // namespace ashlar::request
