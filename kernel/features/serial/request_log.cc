#include "features/serial/request_log.h"

#include <algorithm>

#include "features/serial/counter.h"
#include "kit/hash.h"
#include "kit/invariant.h"
#include "kit/request_id.h"

namespace ashlar::serial {
namespace {

/// A request ID without a mark may still begin with a timestamp if that is at most this far in the future. Such an ID
/// is remembered by its time, because a later leader with a fast clock may treat it as timestamped.
constexpr Duration id_lead_remembered = seconds(366 * 86'400);
/// To let replicas extend their RecordHistory, an entry keeps its records back to the anchor (see find_anchor()), but
/// only if that is at most this many records back.
constexpr std::size_t anchor_distance_max = 4 * RequestLog::records_max;
/// A busy key gets a marker (see make_marker()) once its anchor is more than this many records back.
constexpr std::size_t marker_distance = RequestLog::records_max / 2;

std::uint32_t serial_fingerprint(const SerialRequest& asked) {
    if (asked.kind == SerialRequest::Kind::settle) return 0;
    if (asked.kind == SerialRequest::Kind::increment) return fingerprint_of(asked.increment);
    return asked.kind == SerialRequest::Kind::remove ? 2u : static_cast<std::uint32_t>(kit::hash64(asked.value)) | 1;
}

/// Returns the time up to which the requests behind a restored or copied value may be dated. The limits keep one fast
/// clock, the sender's or the leader's, from making the key reject new IDs for long.
WallTime latest_request_in_copy(const SerialRequest& asked, WallTime now) {
    if (asked.written.us != 0) return std::min(now, asked.written + wrong_clock_lead);
    const WallTime claimed = asked.copy_horizon();
    return claimed > now + wrong_clock_lead ? now : std::clamp(now, claimed, claimed + wrong_clock_lead);
}

RequestLog::Judgement compare_with_record(const SerialRequest& asked, const kit::SerialRecord& record) {
    const std::uint32_t fingerprint = serial_fingerprint(asked);
    const bool differs = fingerprint != 0 && record.fingerprint != 0 && fingerprint != fingerprint_of(record);
    return {differs ? RequestLog::Verdict::reused : RequestLog::Verdict::recorded, record};
}

}  // namespace

WallTime written_time(const kit::SerialRecord& record) {
    return stored_result(record).outcome == wire::IncrementResult::Outcome::none ? record.time : WallTime{0};
}

RequestLog::Judgement RequestLog::judge(const SerialRequest& asked) const {
    const RequestId& id = asked.request;
    if (const auto record = find_record(entry_.records, id)) return compare_with_record(asked, *record);
    // A first attempt can already have a record only if its own retry arrived earlier, so it is checked only against
    // the dropped records of retries. That keeps first attempts that have queued for a busy key from being rejected.
    bool may_be_dropped = asked.repeated ? forgotten_.may_hold(id) : forgotten_.may_hold_retry(id);
    if (may_be_dropped && history_ != nullptr) {
        if (const auto record = find_record(history_->records, id)) return compare_with_record(asked, *record);
        may_be_dropped = !kit::is_marked_as_timed(id) || kit::time_of(id) <= history_->complete_after;
    }
    return {judge_unrecorded(asked, may_be_dropped)};
}

RequestLog::Verdict RequestLog::judge_unrecorded(const SerialRequest& asked, bool may_be_dropped) const {
    const WallTime created = kit::time_of(asked.request);
    const Verdict by_age = may_be_dropped || times_.may_be_purged(created) ? Verdict::forgotten : Verdict::is_new;
    if (!asked.repeated) {
        // A random ID only seems to be old.
        const WallTime limit = std::min(std::max(entry_.forgotten_repeat, times_.purged_before), times_.now);
        const bool is_random = !kit::is_marked_as_timed(asked.request) && created + kit::unmarked_id_span <= limit;
        return is_random ? Verdict::is_new : by_age;
    }
    if (!kit::creation_time(asked.request, times_.now)) return Verdict::untimed;
    return created > times_.now && !forgotten_.has_room_for_retry_ahead() ? Verdict::ahead : by_age;
}

void RequestLog::add(const SerialRequest& asked, kit::SerialRecord::Outcome outcome,
                     const wire::IncrementResult& result) {
    kit::invariant(!find_record(entry_.records, asked.request), "a request to a serial table is served only once");
    const bool is_refused = outcome == kit::SerialRecord::Outcome::refused;
    // The stored form of such a record is that of the summary of dropped IDs.
    kit::invariant(asked.repeated || !is_refused, "a refused first attempt leaves no request record");
    const bool stores = asked.kind == SerialRequest::Kind::put && !is_refused;
    const bool may_be_timed = kit::is_marked_as_timed(asked.request) ||
                              kit::time_of(asked.request) <= std::max(times_.now, entry_.time) + id_lead_remembered;
    kit::SerialRecord record{
        asked.request, stores ? entry_.time : WallTime{0}, serial_fingerprint(asked), outcome, asked.repeated,
        may_be_timed};
    if (asked.kind == SerialRequest::Kind::increment) store_result(result, record);
    append(record);
}

void RequestLog::append(const kit::SerialRecord& record) {
    if (added_++ == 0) records_.assign(entry_.records);
    kit::append_serial_record(records_, record);
    entry_.records = records_;
    changed_ = true;
}

/// Gives a busy key a recent anchor even if its clients mark every attempt as a retry, as those of the HTTP API do.
void RequestLog::add_marker_if_needed() {
    if (added_ == 0 || entry_.record_count() < RecordHistory::busy_from) return;
    const auto anchor = find_anchor(entry_.records);
    if (!anchor || entry_.record_count() - *anchor > marker_distance) append(make_marker(entry_, times_.now));
}

/// Returns how many of the newest records the entry must keep, so that replicas can append them to their RecordHistory.
/// These are the records of this round, and the earlier ones back to the anchor. A key that was not busy before this
/// round has no history yet, so it keeps all of its records for the history to begin with.
std::size_t RequestLog::records_needed() const {
    const std::size_t earlier = entry_.record_count() - added_;
    if (earlier < RecordHistory::busy_from) return entry_.record_count();
    const auto anchor = find_anchor(entry_.records.substr(0, earlier * kit::SerialRecord::bytes));
    return added_ + (anchor && earlier - *anchor <= anchor_distance_max ? earlier - *anchor : 0);
}

/// The oldest records go first. Among recent records, those of retries are dropped last,
/// because once one of them is dropped, first attempts with an ID of similar age may be rejected too.
void RequestLog::trim() {
    add_marker_if_needed();
    if (added_ == 0) return;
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
        forget(record);
        records_.erase(at * kit::SerialRecord::bytes, kit::SerialRecord::bytes);
        entry_.records = records_;
    }
}

/// Only the records of earlier copies stay, so that none of them is applied again. They are marked as retries, because
/// an entry without an anchor makes every replica begin a new RecordHistory.
void RequestLog::forget_requests_in_copy(const SerialRequest& asked) {
    Bytes copies;
    for (std::size_t i = 0; i < entry_.record_count(); ++i) {
        kit::SerialRecord record = kit::serial_record(entry_.records, i);
        if (!kit::is_copy_id(record.id)) {
            forget(record);
            continue;
        }
        record.repeated = true;
        kit::append_serial_record(copies, record);
    }
    forgotten_.add_all_until(latest_request_in_copy(asked, times_.now));
    entry_.records = records_ = std::move(copies);
    added_ = 0;
    history_ = nullptr;
    changed_ = true;
}

void RequestLog::forget(const kit::SerialRecord& record) {
    if (!record.timed && !kit::is_marked_as_timed(record.id)) return;
    // A copy does not count as a retry here, because a mirror's IDs are dated ahead, where they would collide with the
    // first attempts that follow a failover.
    forgotten_.add(record.id, record.repeated && !kit::is_copy_id(record.id));
    kit::invariant(forgotten_.may_hold(record.id), "a request whose record is dropped is not taken for new");
}

Bytes RequestLog::encode_entry() const {
    kit::SerialEntry stored = entry_;
    Bytes records;
    forgotten_.store(stored, records);
    stored.records = records.append(entry_.records);
    return kit::write_serial(stored);
}

}  // namespace ashlar::serial
