#include "request/touch/touch.h"

#include <algorithm>

#include "kit/entry_access.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/coordinator/read/read_phase.h"

namespace ashlar::request {
namespace {

bool expires_before(const Reading& reading, WallTime until) {
    const auto values = std::span(reading.versions).first(reading.values);
    return std::ranges::any_of(values, [until](const Version& v) { return v.expires.us != 0 && v.expires < until; });
}

}  // namespace

Touch::Touch(const CoordinatorContext& context, Operations& ops, RequestLifecycle& lifecycle, WritePhase& writes,
             Replies& replies, Meter& meter)
    : context_(context),
      ops_(ops),
      lifecycle_(lifecycle),
      writes_(writes),
      replies_(replies),
      touches_(meter.metric("ashlar_touches_total", "Gets that extended a value's TTL.")),
      missed_(meter.metric("ashlar_touches_missed_total",
                           "Gets that failed to extend a TTL because of too few replicas or a read-only table.")) {}

bool Touch::begin(const port::Turn& turn, Operation& op, const FoundEntry& found) {
    if (found.reading == nullptr) return false;
    if (!op.read_options.writes_back) {
        if (!prepare_touch(turn, op, found)) return false;
    } else if (found.is_own || !ReadPhase::is_any_behind(op, found.has_value())) {
        return false;
    } else if (auto ready = prepare_write_back(op, found.bytes); !ready) {
        lifecycle_.refuse(turn, op.id, ready.error());
        return true;
    }
    op.returned_wait.until = port::never;
    op.touching = {op.target, op.target->expiry_time(turn.now)};
    op.target = this;
    writes_.begin(turn, op, op.value);
    return true;
}

/// Turns a get into a write of `op.value`. Returns false if nothing is to be written.
bool Touch::prepare_touch(const port::Turn& turn, Operation& op, const FoundEntry& found) {
    const View entry = found.bytes;
    const Reading& reading = *found.reading;
    tables::ServedTable& table = context_.catalogue.at(op.table);
    const WallTime least = turn.now.wall + op.touch;
    const bool is_due = expires_before(reading, least);
    // If replicas differ, an earlier TTL extension may have missed the write quorum, so the entry is written again.
    const bool is_unsure = !ReadPhase::is_held_by_all(op) && expires_before(reading, WallTime{INT64_MAX});
    if (!is_due && !is_unsure) return false;
    auto needs = table.placement->write_needs(table.table->write, op.token);
    const bool is_frozen = table.table->read_only || table.table->mirror_target;
    if (!needs || is_frozen) {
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
    // The write gets half of the remaining time, so that the client receives the value even if the write times out.
    op.deadline = turn.now.steady + Duration{(op.deadline - turn.now.steady).us / 2};
    return true;
}

Result<void> Touch::prepare_write_back(Operation& op, View entry) {
    auto needs = context_.catalogue.at(op.table).placement->write_needs(op.read_level, op.token);
    if (!needs) return needs.error();
    op.value.assign(entry);
    op.write_level = op.read_level;
    op.write_needs = std::move(*needs);
    op.sync = Sync::always;
    return {};
}

void Touch::reply(const port::Turn& turn, const Operation& op, port::Reply&) {
    answer(turn, ops_.at(op.id), true);
}

void Touch::refuse(const port::Turn& turn, const Operation& op, const port::Rejection& why) {
    if (op.read_options.writes_back) return op.touching.client->refuse(turn, op, why);
    answer(turn, ops_.at(op.id), false);
}

/// Answers the get once its write has succeeded or failed.
void Touch::answer(const port::Turn& turn, Operation& op, bool is_stored) {
    op.target = op.touching.client;
    if (!op.read_options.writes_back) (is_stored ? touches_ : missed_).add();
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    const Result<void> opened = table == nullptr ? Result<void>(table_dropped())
                                                 : table->resolver.resolver->read(is_stored ? op.value : op.gathered,
                                                                                  op.touching.read_at, reading_);
    // Reports the replica counts of the write, not of the read. If the write failed, no replica counts as synced.
    port::Achieved achieved = op.quorum.achieved();
    achieved.merged = opened && reading_.values > 1;
    if (!is_stored) achieved.synced = 0;
    op.quorum.report(achieved);
    opened ? replies_.send_found(turn, op, &reading_) : op.target->refuse(turn, op, opened.error());
}

}  // namespace ashlar::request
