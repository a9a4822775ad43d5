#include "features/serial/key_changes.h"

#include <algorithm>

#include "features/serial/counter.h"
#include "features/serial/steady_expiry.h"
#include "kit/copy_id.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::serial {
namespace {

/// Libraries before API version 7 send fully random request IDs. An ID that lacks the mark of mark_as_timed() is
/// therefore taken to begin with a timestamp only if that time is within this distance of the clock.
constexpr Duration id_time_span = seconds(86'400);
/// A request ID without the mark of mark_as_timed() may still begin with a timestamp if that is at most this far in the
/// future. Such an ID is remembered by its time, because a later leader with a fast clock may treat it as timestamped.
constexpr Duration id_lead_remembered = seconds(366 * 86'400);
/// An entry that is further ahead of the clock than this was written under a wrong clock.
constexpr Duration wrong_clock_lead = seconds(60);
/// To let replicas extend their RecordHistory, an entry keeps its records back to the anchor (see find_anchor()), but
/// only if that is at most this many records back.
constexpr std::size_t anchor_distance_max = 4 * KeyChanges::records_max;
/// A busy key gets a marker (see make_marker()) once its anchor is more than this many records back.
constexpr std::size_t marker_distance = KeyChanges::records_max / 2;

bool is_marked_as_timed(const RequestId& id) {
    RequestId marked = id;
    mark_as_timed(marked);
    return marked.bytes == id.bytes || kit::is_copy_id(id);
}

std::uint64_t serial_writer(const RequestId& id) {
    return kit::hash64(View(reinterpret_cast<const char*>(id.bytes.data()), id.bytes.size())) | 1;
}

std::uint32_t serial_fingerprint(const SerialRequest& asked) {
    if (asked.kind == SerialRequest::Kind::settle) return 0;
    if (asked.kind == SerialRequest::Kind::increment) return fingerprint_of(asked.increment);
    return asked.kind == SerialRequest::Kind::remove ? 2u : static_cast<std::uint32_t>(kit::hash64(asked.value)) | 1;
}

/// The time of the version that a request wrote. The records of removes and increments do not have it.
WallTime written_time(const kit::SerialRecord& record) {
    return stored_result(record).outcome == wire::IncrementResult::Outcome::none ? record.time : WallTime{0};
}

/// Returns the time up to which the requests behind a restored or copied value may be dated. The limits keep one fast
/// clock, the sender's or the leader's, from making the key reject new IDs for long.
WallTime latest_request_in_copy(const SerialRequest& asked, WallTime now) {
    if (asked.written.us != 0) return std::min(now, asked.written + wrong_clock_lead);
    const WallTime claimed = kit::time_of(asked.request);
    return claimed > now + wrong_clock_lead ? now : std::clamp(now, claimed, claimed + wrong_clock_lead);
}

SerialResponse serial_failure(Code code, View detail, bool may_have_landed) {
    SerialResponse out;
    out.outcome = SerialResponse::Outcome::failed;
    out.fault = wire::Fault{static_cast<std::uint8_t>(code), detail};
    out.may_have_landed = may_have_landed;
    return out;
}

}  // namespace

KeyChanges::KeyChanges(const kit::SerialEntry& latest, const LeaderTimes& times, Bytes& scratch,
                       const RecordHistory::Log* history)
    : entry_(latest), times_(times), forgotten_(entry_, times.now), records_(scratch), history_(history) {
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
        return out;
    }
    // A mirror sends this for a key that needs no write, because its requests have left it with an equal value.
    if (asked.kind == Kind::settle && kit::is_copy_id(asked.request)) {
        forget_requests_in_copy(asked);
        return shown(Outcome::refused, false);
    }
    if (auto earlier = recall(asked)) return *earlier;
    if (asked.kind == Kind::settle || !holds(asked)) {
        if (asked.repeated) note(asked, Noted::refused);
        return shown(Outcome::refused, false);
    }
    const bool had_value = entry_.has_value;
    if (asked.kind == Kind::remove && !had_value) {
        if (asked.repeated) note(asked, Noted::made);
        return {};
    }
    if (!growth_refusal_.empty() && asked.kind == Kind::put && (!had_value || asked.value.size() > entry_.value.size()))
        return serial_failure(Code::no_space, growth_refusal_, false);
    if (asked.written.us != 0 || kit::is_copy_id(asked.request)) forget_requests_in_copy(asked);
    write(asked, asked.value, expiry_of(asked));
    note(asked, had_value ? Noted::replaced : Noted::made);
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
        if (asked.repeated) note(asked, Noted::refused, out.result);
        out.outcome = SerialResponse::Outcome::refused;
        return out;
    }
    // A table over its quota rejects only new counters, because an existing one can grow by just a few digits.
    if (!growth_refusal_.empty() && !had_value) return serial_failure(Code::no_space, growth_refusal_, false);
    digits = std::to_string(out.result.value);
    write(asked, digits, had_value ? entry_.expires : expiry_of(asked));
    note(asked, had_value ? Noted::replaced : Noted::made, out.result);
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
    if (const auto record = find_record(entry_.records, asked.request)) return as_recorded(asked, *record);
    bool may_be_forgotten = may_have_dropped(asked);
    if (may_be_forgotten && history_ != nullptr) {
        if (const auto record = find_record(history_->records, asked.request)) return as_recorded(asked, *record);
        may_be_forgotten =
            !is_marked_as_timed(asked.request) || kit::time_of(asked.request) <= history_->complete_after;
    }
    return check_age(asked, may_be_forgotten);
}

/// Whether this request's record may have been dropped. A retry is checked against all dropped records. A first attempt
/// can already have a record only if its own retry arrived earlier, so it is checked only against the dropped records
/// of retries. That keeps first attempts that have queued for a busy key from being rejected.
bool KeyChanges::may_have_dropped(const SerialRequest& asked) const {
    return asked.repeated ? forgotten_.may_hold(asked.request) : forgotten_.may_hold_retry(asked.request);
}

SerialResponse KeyChanges::as_recorded(const SerialRequest& asked, const kit::SerialRecord& record) const {
    const std::uint32_t fingerprint = serial_fingerprint(asked);
    if (fingerprint != 0 && record.fingerprint != 0 && fingerprint != fingerprint_of(record)) {
        SerialResponse reused = serial_failure(
            Code::invalid_request,
            "this request_id was already used for a different write to this key: use a new ID for each write", false);
        reused.found = true;
        return reused;
    }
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

bool KeyChanges::may_be_timed(const RequestId& id) const {
    return is_marked_as_timed(id) || kit::time_of(id) <= std::max(times_.now, entry_.time) + id_lead_remembered;
}

/// Rejects a request that has no record, if it is so old that its record may have been dropped or purged.
std::optional<SerialResponse> KeyChanges::check_age(const SerialRequest& asked, bool may_be_forgotten) {
    const WallTime made = kit::time_of(asked.request);
    const bool is_marked = is_marked_as_timed(asked.request);
    if (!asked.repeated) {
        if (!times_.may_be_purged(made) && !may_be_forgotten) return {};
        const WallTime limit = std::min(std::max(entry_.forgotten_repeat, times_.purged_before), times_.now);
        if (!is_marked && made + id_time_span <= limit) return {};
        return serial_failure(Code::invalid_request,
                              "the timestamp in the request_id is older than the key's request history, so nothing was "
                              "written: retry with a new ID. If that also fails, the clock of a node or of the client "
                              "is wrong (`ashlar status` compares the nodes' clocks)",
                              false);
    }
    if (!is_marked && (made + id_time_span < times_.now || times_.now + id_time_span < made))
        return serial_failure(Code::invalid_request,
                              "the key has no record of this request_id, and its first six bytes are not a current "
                              "timestamp by the leader's clock: read the key to find out whether the write was applied",
                              true);
    if (made > times_.now && !forgotten_.has_room_for_retry_ahead()) {
        error_message_ = kit::text("the timestamp in the request_id is ", (made.us - times_.now.us + 999) / 1000,
                                   " ms ahead of the leader's clock, and the key cannot record another such ID: "
                                   "correct the client's clock, and resend this request once its timestamp has passed");
        return serial_failure(Code::invalid_request, error_message_, true);
    }
    if (!times_.may_be_purged(made) && !may_be_forgotten) return {};
    return serial_failure(
        Code::invalid_request,
        "this request is older than the key's request history: read the key to find out whether the write was applied",
        true);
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

void KeyChanges::note(const SerialRequest& asked, kit::SerialRecord::Outcome outcome,
                      const wire::IncrementResult& result) {
    const bool stores = asked.kind == SerialRequest::Kind::put && outcome != kit::SerialRecord::Outcome::refused;
    kit::SerialRecord record{asked.request,  stores ? entry_.time : WallTime{0}, serial_fingerprint(asked), outcome,
                             asked.repeated, may_be_timed(asked.request)};
    if (asked.kind == SerialRequest::Kind::increment) store_result(result, record);
    append_record(record);
}

void KeyChanges::append_record(const kit::SerialRecord& record) {
    if (noted_++ == 0) records_.assign(entry_.records);
    kit::append_serial_record(records_, record);
    entry_.records = records_;
    changed_ = true;
}

/// Gives a busy key a recent anchor even if its clients mark every attempt as a retry, as those of the HTTP API do.
void KeyChanges::add_marker_if_needed() {
    if (noted_ == 0 || entry_.record_count() < RecordHistory::busy_from) return;
    const auto anchor = find_anchor(entry_.records);
    if (!anchor || entry_.record_count() - *anchor > marker_distance) append_record(make_marker(entry_, times_.now));
}

/// Returns how many of the newest records the entry must keep, so that replicas can append them to their RecordHistory.
/// These are the records of this round, and the earlier ones back to the anchor. A key that was not busy before this
/// round has no history yet, so it keeps all of its records for the history to begin with.
std::size_t KeyChanges::records_needed() const {
    const std::size_t earlier = entry_.record_count() - noted_;
    if (earlier < RecordHistory::busy_from) return entry_.record_count();
    const auto anchor = find_anchor(entry_.records.substr(0, earlier * kit::SerialRecord::bytes));
    return noted_ + (anchor && earlier - *anchor <= anchor_distance_max ? earlier - *anchor : 0);
}

/// Drops the entry's surplus request records, oldest first. Among recent records, those of retries are dropped last,
/// because once one of them is dropped, first attempts with an ID of similar age may be rejected too.
void KeyChanges::forget_records() {
    if (noted_ == 0) return;
    const std::size_t needed = records_needed();
    const WallTime old{times_.now.us - young.us};
    std::size_t least = records_least;  // Markers do not count.
    for (std::size_t back = 1; back <= std::min(least, entry_.record_count()); ++back)
        if (is_marker(kit::serial_record(records_, entry_.record_count() - back))) ++least;
    std::size_t at = 0;
    while (entry_.record_count() > least) {
        const bool are_too_many = entry_.record_count() > std::max(records_max, needed);
        const bool must = are_too_many && at >= entry_.record_count() - needed;
        if (must) at = 0;
        if (at == entry_.record_count()) return;
        const kit::SerialRecord record = kit::serial_record(records_, at);
        // An ID without a timestamp is as old as its write. The records of removes and increments have no write time.
        const bool is_old = record.timed ? kit::time_of(record.id) < old : written_time(record) < old;
        if (!is_old && !are_too_many) return;
        if (!is_old && record.repeated && !must) {
            ++at;
            continue;
        }
        add_to_forgotten(record);
        records_.erase(at * kit::SerialRecord::bytes, kit::SerialRecord::bytes);
        entry_.records = records_;
    }
}

/// Prepares for a restored or copied value, which reflects requests of which this key has no record. A retry of one of
/// those must have an unknown outcome. Only the records of earlier copies stay, so that none of them is applied again.
/// They are marked as retries, because an entry without an anchor makes every replica begin a new RecordHistory.
void KeyChanges::forget_requests_in_copy(const SerialRequest& asked) {
    Bytes copies;
    for (std::size_t i = 0; i < entry_.record_count(); ++i) {
        kit::SerialRecord record = kit::serial_record(entry_.records, i);
        if (!kit::is_copy_id(record.id)) {
            add_to_forgotten(record);
            continue;
        }
        record.repeated = true;
        kit::append_serial_record(copies, record);
    }
    forgotten_.add_all_until(latest_request_in_copy(asked, times_.now));
    entry_.records = records_ = std::move(copies);
    noted_ = 0;
    history_ = nullptr;
    changed_ = true;
}

void KeyChanges::add_to_forgotten(const kit::SerialRecord& record) {
    // A copy does not count as a retry here, because a mirror's IDs are dated ahead, where they would collide with the
    // first attempts that follow a failover.
    const bool was_retry = record.repeated && !kit::is_copy_id(record.id);
    if (record.timed || is_marked_as_timed(record.id)) forgotten_.add(record.id, was_retry);
}

Bytes KeyChanges::finish(const kit::SerialBallot& ballot) {
    entry_.ballot = ballot;
    ++entry_.step;
    add_marker_if_needed();
    forget_records();
    // Give a tombstone a time after the current purge cutoff, so that it cannot be purged before a later epoch. By then
    // replicas reject delayed writes from this epoch, which could otherwise bring the value back.
    if (!entry_.has_value) {
        entry_.time = next_time();
        entry_.writer = std::max<std::uint64_t>(entry_.writer, 1);
    }
    kit::SerialEntry stored = entry_;
    Bytes records;
    forgotten_.store(stored, records);
    stored.records = records.append(entry_.records);
    return kit::write_serial(stored);
}

}  // namespace ashlar::serial
