#include "request/coordinator/retries.h"

#include <algorithm>

#include "kit/context.h"
#include "kit/entry.h"
#include "request/coordinator/request_errors.h"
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

Error id_reused() {
    return fail(Code::invalid_request,
                "this request_id was already used for a different write to this key: use a new ID for each write");
}

}  // namespace

Retries::Retries(const AdmissionContext& context, RequestLifecycle& lifecycle, const StorageEngine& engine,
                 RecentRequests& recent, WritePhase& writes, Meter& meter)
    : context_(context),
      lifecycle_(lifecycle),
      engine_(engine),
      recent_(recent),
      writes_(writes),
      recognised_(meter.metric("ashlar_recognised_retries_total",
                               "Retried writes that were recognised by their request ID and not applied again.",
                               "request_retries_recognised")) {}

bool Retries::is_only_replica(const Operation& op) const {
    return context_.catalogue.at(op.table).placement->writers(op.token).nodes.size() == 1;
}

Retries::Match Retries::match_recent(const port::Turn& turn, Operation& op) {
    const RecentRequests::Outcome* outcome = recent_.find(name_of(op));
    const bool made_here = outcome != nullptr;
    if (!made_here) outcome = context_.taken.find(name_of(op));
    if (outcome == nullptr || context_.catalogue.find(op.table) == nullptr) return Match::none;
    if (outcome->what != what_of(op)) {
        lifecycle_.refuse(turn, op.id, id_reused());
        return Match::handled;
    }
    recognised_.add();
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
