#include "features/serial/key_changes.h"

#include <algorithm>

#include "features/serial/counter.h"
#include "features/serial/steady_expiry.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::serial {
namespace {

std::uint64_t serial_writer(const RequestId& id) {
    return kit::hash64(View(reinterpret_cast<const char*>(id.bytes.data()), id.bytes.size())) | 1;
}

SerialResponse serial_failure(Code code, wire::Reason reason, View detail, bool may_have_landed) {
    SerialResponse out;
    out.outcome = SerialResponse::Outcome::failed;
    out.fault = wire::Fault{static_cast<std::uint8_t>(code), detail, reason};
    out.may_have_landed = may_have_landed;
    return out;
}

}  // namespace

KeyChanges::KeyChanges(const kit::SerialEntry& latest, const LeaderTimes& times, Bytes& scratch,
                       const RecordHistory::Log* history)
    : entry_(latest), times_(times), log_(entry_, times_, scratch, history) {
    // A value that expired before the cluster's purge cutoff may already have been purged on other replicas. It is
    // therefore treated as expired, even if this node's clock is slow and says otherwise.
    if (entry_.is_over(times_.purged_before) && entry_.last_time() < times_.purged_before) expire_now();
    expire();
}

void KeyChanges::expire() {
    if (entry_.is_over(times_.now)) expire_now();
}

/// Drops the value and has the entry rewritten, so that a later leader with a slower clock cannot bring the value back.
void KeyChanges::expire_now() {
    if (std::exchange(entry_.has_value, false)) changed_ = true;
}

SerialResponse KeyChanges::apply(const SerialRequest& asked) {
    using Kind = SerialRequest::Kind;
    using Outcome = SerialResponse::Outcome;
    using Noted = kit::SerialRecord::Outcome;
    if (asked.kind == Kind::get) {
        SerialResponse out = shown(Outcome::done, !asked.without_value);
        // Report who wrote last, so that a mirror can tell a removed key from a lost one. The placeholder 1 means that
        // no write is known.
        if (entry_.writer > 1) out.writer = entry_.writer;
        if (entry_.writer > 1 && !entry_.has_value) out.removed = entry_.time;
        return out;
    }
    // A mirror sends this for a key that needs no write, because its requests have left it with an equal value.
    if (asked.kind == Kind::settle && asked.is_copy()) {
        log_.forget_requests_in_copy(asked);
        return shown(Outcome::refused, false);
    }
    if (auto earlier = recall(asked)) return *earlier;
    if (asked.kind == Kind::settle || !holds(asked)) {
        if (asked.repeated) log_.add(asked, Noted::refused);
        return shown(Outcome::refused, false);
    }
    const bool had_value = entry_.has_value;
    if (asked.kind == Kind::remove && !had_value) {
        // Even this leaves a record, or a retry would remove a value that has been written in between.
        log_.add(asked, Noted::made);
        SerialResponse out;
        out.may_have_landed = true;
        return out;
    }
    if (!growth_refusal_.empty() && asked.kind == Kind::put && (!had_value || asked.value.size() > entry_.value.size()))
        return serial_failure(Code::no_space, wire::Reason::quota_exceeded, growth_refusal_, false);
    if (asked.written.us != 0 || asked.is_copy()) log_.forget_requests_in_copy(asked);
    write(asked, asked.value, expiry_of(asked));
    log_.add(asked, had_value ? Noted::replaced : Noted::made);
    SerialResponse out = shown(Outcome::done, false);
    out.found = had_value;
    out.may_have_landed = true;
    expire();
    return out;
}

SerialResponse KeyChanges::increment(const SerialRequest& asked, Bytes& digits) {
    using Noted = kit::SerialRecord::Outcome;
    if (auto earlier = recall(asked)) return *earlier;
    correct_expiry(asked);
    const bool had_value = entry_.has_value;
    SerialResponse out;
    out.result = add_to_counter(had_value ? std::optional(entry_.value) : std::nullopt, asked.increment);
    const bool is_number = had_value && out.result.outcome != wire::IncrementResult::Outcome::not_a_number;
    // A counter without a TTL gets one even if the increment is refused, or a rate limiter would block for ever.
    if (is_number && asked.increment.adds_ttl && entry_.expires.us == 0) restart_ttl(asked);
    if (out.result.outcome != wire::IncrementResult::Outcome::applied) {
        if (had_value) out.expires = entry_.expires;
        if (asked.repeated) log_.add(asked, Noted::refused, out.result);
        out.outcome = SerialResponse::Outcome::refused;
        return out;
    }
    // A table over its quota rejects only new counters, because an existing one can grow by just a few digits.
    if (!growth_refusal_.empty() && !had_value)
        return serial_failure(Code::no_space, wire::Reason::quota_exceeded, growth_refusal_, false);
    digits = std::to_string(out.result.value);
    write(asked, digits, had_value ? entry_.expires : expiry_of(asked));
    log_.add(asked, had_value ? Noted::replaced : Noted::made, out.result);
    out.expires = entry_.expires;
    out.may_have_landed = true;
    return out;
}

/// Restarts a counter's TTL if a fast clock has set its expiry time. A counter normally keeps its first expiry time, so
/// a rate limiter would otherwise block long after the clock was corrected.
void KeyChanges::correct_expiry(const SerialRequest& asked) {
    const bool is_from_fast_clock = entry_.time > times_.now + wrong_clock_lead && entry_.expires > entry_.time;
    if (!entry_.has_value || !is_from_fast_clock || asked.ttl.us == 0 || entry_.expires <= expiry_of(asked)) return;
    restart_ttl(asked);
}

void KeyChanges::restart_ttl(const SerialRequest& asked) {
    write(asked, entry_.value, expiry_of(asked));
    changed_ = true;
}

SerialResponse KeyChanges::shown(SerialResponse::Outcome outcome, bool with_value) const {
    SerialResponse out;
    out.outcome = outcome;
    out.found = entry_.has_value;
    if (!entry_.has_value) return out;
    if (with_value) out.value = entry_.value;
    out.writer = entry_.writer;
    out.time = entry_.time;
    out.expires = entry_.expires;
    return out;
}

/// Returns the response to a request that has or may have been seen before, or nothing if the request is new.
std::optional<SerialResponse> KeyChanges::recall(const SerialRequest& asked) {
    using Verdict = RequestLog::Verdict;
    using wire::Reason;
    const auto invalid = [](Reason reason, View message, bool may_have_landed) {
        return serial_failure(Code::invalid_request, reason, message, may_have_landed);
    };
    const RequestLog::Judgement judged = log_.judge(asked);
    switch (judged.verdict) {
        case Verdict::is_new:
            return std::nullopt;
        case Verdict::recorded:
            return as_recorded(judged.record);
        case Verdict::reused:
            return SerialResponse::id_reused();
        case Verdict::untimed:
            return invalid(Reason::outcome_unknown,
                           "the key has no record of this request_id, and its first six bytes are not a current "
                           "timestamp by the leader's clock: read the key to find out whether the write was applied",
                           true);
        case Verdict::ahead:
            error_message_ = kit::text(
                "the timestamp in the request_id is ", (kit::time_of(asked.request).us - times_.now.us + 999) / 1000,
                " ms ahead of the leader's clock, and the key cannot record another such ID: "
                "correct the client's clock, and resend this request once its timestamp has passed");
            return invalid(Reason::request_id_ahead, error_message_, true);
        case Verdict::forgotten:
            break;
    }
    if (asked.repeated)
        return invalid(Reason::outcome_unknown,
                       "this request is older than the key's request history: read the key to find out whether the "
                       "write was applied",
                       true);
    return invalid(Reason::request_id_too_old,
                   "the timestamp in the request_id is older than the key's request history, so nothing was "
                   "written: retry with a new ID. If that also fails, the clock of a node or of the client "
                   "is wrong (`ashlar status` compares the nodes' clocks)",
                   false);
}

SerialResponse KeyChanges::as_recorded(const kit::SerialRecord& record) const {
    const bool was_refused = record.outcome == kit::SerialRecord::Outcome::refused;
    SerialResponse out = was_refused ? shown(SerialResponse::Outcome::refused, false) : SerialResponse{};
    out.result = stored_result(record);
    if (was_refused) return out;
    if (out.result.outcome != wire::IncrementResult::Outcome::none && entry_.has_value) out.expires = entry_.expires;
    out.found = record.outcome == kit::SerialRecord::Outcome::replaced;
    out.writer = serial_writer(record.id);
    out.time = written_time(record);
    out.may_have_landed = true;
    return out;
}

bool KeyChanges::holds(const SerialRequest& asked) const {
    switch (asked.expects) {
        case SerialRequest::Expects::anything:
            return true;
        case SerialRequest::Expects::nothing:
            return !entry_.has_value;
        case SerialRequest::Expects::version:
            return entry_.has_value && entry_.writer == asked.writer && entry_.time == asked.time;
        case SerialRequest::Expects::gap:
            return !entry_.has_value && entry_.time < asked.written;
    }
    return false;
}

WallTime KeyChanges::next_time() const {
    return WallTime{std::max(
        {entry_.time.us + 1, times_.purged_before.us + 1, times_.writes_from.us, times_.now.us, std::int64_t{2}})};
}

WallTime KeyChanges::expiry_of(const SerialRequest& asked) const {
    return asked.expires.us != 0 || asked.ttl.us == 0 ? asked.expires : times_.now + asked.ttl;
}

void KeyChanges::write(const SerialRequest& asked, View value, WallTime expires) {
    entry_.time = std::max(next_time(), asked.written);
    entry_.writer = serial_writer(asked.request);
    entry_.has_value = asked.kind != SerialRequest::Kind::remove;
    entry_.value = value;
    entry_.expires = expires;
    if (entry_.time != times_.now && written_ttl(entry_)) ++entry_.time.us;
}

Bytes KeyChanges::finish(const kit::SerialBallot& ballot) {
    entry_.ballot = ballot;
    ++entry_.step;
    log_.trim();
    // Give a tombstone a time after the current purge cutoff, so that it cannot be purged before a later epoch. By then
    // replicas reject delayed writes from this epoch, which could otherwise bring the value back.
    if (!entry_.has_value) {
        entry_.time = next_time();
        entry_.writer = std::max<std::uint64_t>(entry_.writer, 1);
    }
    return log_.encode_entry();
}

}  // namespace ashlar::serial
