#include "request/coordinator/plan/retries.h"

#include <algorithm>

#include "kit/context.h"
#include "kit/entry.h"
#include "kit/request_id.h"
#include "kit/text.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/versions/client_context.h"

namespace ashlar::request {
namespace {

/// Whether `op` reuses the request ID of `version` for a different write. It is false for CRDTs and expired values.
bool is_another(const Operation& op, const tables::ServedTable& table, const Version& version) {
    if (version.kind != VersionKind::value || is_operation(table, op)) return false;
    return op.call == port::Call::remove || version.value != View(op.value);
}

bool is_recorded(const Operation& op, View entry) {
    return kit::has_records(entry) && tables::RequestRecords(entry).has(
                                          tables::fingerprint_of(op.request, op.call == port::Call::remove, op.value));
}

port::Rejection id_reused() {
    return {wire::request_id_reused.error(), wire::request_id_reused.reason};
}

/// Returns the latest time that any clock gave to the write of this version.
WallTime latest_time_of(const Version& version) {
    return kit::is_marked_as_timed(version.request) ? std::max(version.wall, kit::time_of(version.request))
                                                    : version.wall;
}

}  // namespace

Duration age_of_request(const Operation& op, WallTime now) {
    return Duration{std::max<std::int64_t>(now.us - kit::creation_time(op.request, now).value_or(WallTime{0}).us, 0)};
}

Instant creation_of_request(const Operation& op, const Now& now) {
    return Instant{now.steady.us - age_of_request(op, now.wall).us};
}

Retries::Retries(const AdmissionContext& context, RequestLifecycle& lifecycle, const StorageEngine& engine,
                 WritePhase& writes, Meter& meter)
    : context_(context),
      lifecycle_(lifecycle),
      engine_(engine),
      writes_(writes),
      recognised_(meter.metric("ashlar_recognised_retries_total",
                               "Retried writes that were recognised by their request ID and not applied again.",
                               "request_retries_recognised")),
      in_doubt_(meter.metric(
          "ashlar_retries_in_doubt_total",
          "Writes that were rejected because they may have been retries that would undo a later write.")) {}

bool Retries::is_only_replica(const Operation& op) const {
    return context_.catalogue.at(op.table).placement->writers(op.token).nodes.size() == 1;
}

Retries::Match Retries::match_recent(const port::Turn& turn, Operation& op) {
    const RecentRequests::Outcome* outcome = context_.requests.coordinated.find(name_of(op));
    const bool made_here = outcome != nullptr;
    if (!made_here) outcome = context_.requests.replicated.find(name_of(op));
    if (outcome == nullptr || context_.catalogue.find(op.table) == nullptr) return Match::none;
    if (outcome->what != what_of(op)) {
        lifecycle_.refuse(turn, op.id, id_reused());
        return Match::handled;
    }
    recognised_.add();
    op.may_repeat = false;
    op.retry.may_have_seen = true;
    op.writing.made = outcome->dot;
    if (made_here)
        op.written.assign(outcome->context);
    else
        context_after(op.seen, outcome->dot, false, after_, op.written);
    op.writing.found = outcome->found;
    op.stamp = outcome->stamp;
    if (!is_only_replica(op)) return Match::needs_entry;
    writes_.confirm(turn, op, outcome->sequence);
    return Match::handled;
}

bool Retries::match_stored(const port::Turn& turn, Operation& op, const Reading& reading, View held) {
    if (!op.request.given()) return false;
    const tables::ServedTable& table = context_.catalogue.at(op.table);
    const auto version = std::ranges::find(reading.versions, op.request, &Version::request);
    if (version != reading.versions.end()) {
        if (is_another(op, table, *version)) {
            lifecycle_.refuse(turn, op.id, id_reused());
            return true;
        }
        context_after(op.seen, version->dot, false, after_, op.written);
        op.writing.made = version->dot;
        if (table.resolver.stamps_decide()) op.stamp = version->wall;
        note_sum(table, turn.now.wall, held, reading_, op);
    } else if (!op.drawn && !reading.versions.empty() && is_recorded(op, held)) {
        // The first attempt has since been overwritten. The newer stored entry is replicated instead, and the client
        // gets an empty context.
        op.written.clear();
        op.writing.made = reading.versions.front().dot;
    } else {
        return false;
    }
    recognised_.add();
    op.may_repeat = false;
    op.retry.may_have_seen = true;
    op.writing.found = op.call == port::Call::remove;
    is_only_replica(op) ? writes_.confirm(turn, op, engine_.applied()) : writes_.begin(turn, op, held);
    return true;
}

bool Retries::resend(const port::Turn& turn, Operation& op, View held) {
    if (still_holds(turn, op, held)) {
        note_sum(context_.catalogue.at(op.table), turn.now.wall, held, reading_, op);
        writes_.begin(turn, op, held);
        return true;
    }
    // A remove with a context can safely be applied again, because it deletes only the same versions.
    if (op.call == port::Call::remove && !op.replaces_found() && !op.forwarding.only_finishes) return false;
    op.writing.applied = true;
    lifecycle_.refuse(turn, op.id,
                      fail(Code::unavailable,
                           "an earlier attempt applied this write, but this node no longer stores it: it was "
                           "overwritten and purged, or lost in a damaged block. Read the key to check its value"));
    return true;
}

void Retries::finish_forwarded(const port::Turn& turn, Operation& op, View held) {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    if (!held.empty()) {
        if (auto opened = table->resolver.resolver->read(held, turn.now.wall, reading_); !opened)
            return lifecycle_.refuse(turn, op.id, opened.error());
        if (match_stored(turn, op, reading_, held)) return;
    }
    lifecycle_.refuse(turn, op.id, fail(Code::unavailable, "this node has not received the write"));
}

bool Retries::refuse_if_in_doubt(const port::Turn& turn, Operation& op, const Reading* reading, View entry) {
    op.may_repeat = false;
    const bool is_new = !op.retry.may_have_seen && !op.may_be_handled &&
                        !context_.requests.may_have_seen(name_of(op), creation_of_request(op, turn.now));
    if (is_new || !could_undo_later_write(turn.now.wall, op, reading, entry)) return false;
    in_doubt_.add();
    const Duration age = age_of_request(op, turn.now.wall);
    const std::string created = kit::creation_time(op.request, turn.now.wall)
                                    ? kit::text("was created ", age.us / 1000, " ms ago by this node's clock")
                                    : "does not begin with a timestamp";
    lifecycle_.refuse(
        turn, op.id,
        port::reject(Code::invalid_request, wire::Reason::outcome_unknown,
                     kit::text("the nodes cannot tell whether an earlier attempt with this request_id was applied, and "
                               "applying it again could undo a later write. The ID ",
                               created, ". Read the key, and use a new ID if the write is still needed")));
    return true;
}

bool Retries::holds_back(const port::Turn& turn, Operation& op, const Reading* reading, View entry) {
    // Clients retry a CRDT operation at the same node, so the other replicas are asked only if that node may have
    // handled it before. This replica may then have missed both the first attempt and the later writes.
    if (!op.may_be_handled) {
        if (is_operation(context_.catalogue.at(op.table), op)) return refuse_if_in_doubt(turn, op, reading, entry);
        if (!could_undo_later_write(turn.now.wall, op, reading, entry)) return false;
    }
    op.retry.needs_read = true;
    lifecycle_.proceed(turn, op.id);
    return true;
}

/// A first attempt that took effect has left its own version or a later one, until the key's tombstones are purged.
/// Without such a version, the write is as good as new.
bool Retries::could_undo_later_write(WallTime now, const Operation& op, const Reading* reading, View entry) const {
    const tables::ServedTable& table = context_.catalogue.at(op.table);
    const bool is_remove = op.call == port::Call::remove;
    // A restored value keeps its place among the other writes, because it has its original timestamp.
    if (op.written_at.us != 0 && (table.resolver.stamps_decide() || !op.replaces_found())) return false;
    const WallTime since{kit::creation_time(op.request, now).value_or(WallTime{0}).us - clock_tolerance.us};
    if (reading == nullptr)
        return !is_remove && since <= std::max(WallTime{now.us - context_.limits.tombstone_grace.us},
                                               context_.catalogue.tombstones_from());
    const bool has_value = reading->values > 0;
    // An increment replaces nothing, and a write with a context only adds a sibling or brings a removed key back.
    const bool replaces = is_operation(table, op) ? !has_value || reading->versions.front().value_kind != "counter"
                                                  : op.replaces_found() || table.resolver.stamps_decide();
    if (!replaces && (has_value || is_remove)) return false;
    // A request record is dated after those that it displaces, even if they came from a fast clock.
    const bool has_later_record = since <= tables::RequestRecords(entry).latest_time();
    return std::ranges::any_of(reading->versions, [&](const Version& version) {
        return (has_later_record || since <= latest_time_of(version)) &&
               (op.seen.empty() || !kit::context_holds(op.seen, version.dot));
    });
}

/// Whether the stored entry `held` still contains the write's first attempt. A damaged block, a hint delivery or a
/// tombstone purge can remove it, and the retry must then not be acknowledged as already stored.
bool Retries::still_holds(const port::Turn& turn, const Operation& op, View held) {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr || held.empty()) return false;
    const tables::LoadedResolver& resolver = table->resolver;
    if (!resolver.resolver->read(held, turn.now.wall, reading_)) return false;
    if (resolver.stamps_decide()) return tables::latest_of(reading_) >= op.stamp;
    return reading_.truncated || kit::context_holds(reading_.context, op.writing.made);
}

}  // namespace ashlar::request
