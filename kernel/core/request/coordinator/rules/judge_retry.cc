#include "request/coordinator/rules/judge_retry.h"

#include <algorithm>

#include "kit/context.h"
#include "kit/entry_access.h"
#include "kit/invariant.h"
#include "kit/request_id.h"
#include "kit/text.h"
#include "request/coordinator/rules/plan_write.h"
#include "tables/request_records.h"
#include "wire/message.h"

namespace ashlar::request {
namespace {

/// Whether `version`, which has the write's request ID, stores something else. A CRDT and an expired value cannot tell.
bool is_other_write(const KeyRequest& write, const Version& version) {
    if (version.kind != VersionKind::value || write.is_crdt_operation) return false;
    return write.is_remove() || version.value != View(write.value);
}

/// Whether the entry has a request record of the write, whose own version has since been replaced.
bool is_recorded(const KeyRequest& write, const FoundEntry& found) {
    if (!write.has_client_id() || found.reading == nullptr || found.reading->versions.empty()) return false;
    return kit::has_records(found.bytes) &&
           tables::RequestRecords(found.bytes)
               .has(tables::fingerprint_of(write.request, write.is_remove(), write.value));
}

/// Returns `applied` or `reused` if the evidence shows a write with the same request ID.
std::optional<RetryVerdict> recognise(const RetryFacts& facts) {
    const KeyRequest& write = facts.write;
    if (facts.remembered != nullptr)
        return facts.remembered->what == content_of(write) ? RetryVerdict::applied : RetryVerdict::reused;
    if (const Version* version = version_of(write, facts.found.reading))
        return is_other_write(write, *version) ? RetryVerdict::reused : RetryVerdict::applied;
    if (is_recorded(write, facts.found)) return RetryVerdict::applied;
    return std::nullopt;
}

/// Returns the latest time that any clock gave to the write of this version.
WallTime latest_time_of(const Version& version) {
    return kit::is_marked_as_timed(version.request) ? std::max(version.wall, kit::time_of(version.request))
                                                    : version.wall;
}

/// Whether the write would also replace a version that has not reached this node.
bool replaces_everything(const RetryFacts& facts) {
    return facts.write.replaces_found() || facts.rules.is_last_write_wins;
}

/// Whether the write would replace the versions in the entry that its context does not cover.
bool replaces_unseen(const RetryFacts& facts) {
    if (!facts.write.is_crdt_operation) return replaces_everything(facts);
    return !facts.found.has_value() || !facts.resolver.only_accumulates(facts.found.reading->versions.front());
}

/// Whether it makes no difference how often the write is applied.
bool is_harmless(const RetryFacts& facts) {
    const KeyRequest& write = facts.write;
    // A restored value keeps its place among the other writes, because it has its original timestamp.
    if (write.is_restore() && (facts.rules.is_last_write_wins || !write.replaces_found())) return true;
    return !meets_condition(write, facts.found);
}

/// Whether applying the write now could undo one that followed its first attempt. A first attempt that took effect has
/// left its own version or a later one, until the key's tombstones are purged. Without such a version, the write is as
/// good as new.
bool could_undo_later_write(const RetryFacts& facts) {
    const KeyRequest& write = facts.write;
    const Reading* reading = facts.found.reading;
    if (is_harmless(facts)) return false;
    const WallTime created = kit::creation_time(write.request, facts.now).value_or(WallTime{0});
    const WallTime since{created.us - request_clock_tolerance.us};
    if (reading == nullptr) return !write.is_remove() && since <= facts.purged_until;
    // A write that replaces nothing only adds a sibling, unless it brings a removed key back.
    if (!replaces_unseen(facts) && (facts.found.has_value() || write.is_remove())) return false;
    // A request record is dated after those that it displaces, even if they came from a fast clock.
    const bool has_later_record = since <= tables::RequestRecords(facts.found.bytes).latest_time();
    return std::ranges::any_of(reading->versions, [&](const Version& version) {
        return (has_later_record || since <= latest_time_of(version)) &&
               (write.seen.empty() || !kit::context_holds(write.seen, version.dot));
    });
}

/// Judges a write that its client may have sent before, and of which no earlier attempt has been recognised.
RetryVerdict judge_unrecognised(const RetryFacts& facts) {
    using enum RetryVerdict;
    const KeyRequest& write = facts.write;
    const RetryState& state = write.retry;
    if (facts.evidence == Evidence::memory) return replaces_everything(facts) ? needs_read : state.verdict;
    if (facts.is_merged) return is_new;
    if (facts.evidence == Evidence::own_entry) {
        // Clients retry a CRDT operation at the same node, so the other replicas are asked only if that node may have
        // handled it before. This replica may then have missed both the first attempt and the later writes.
        if (state.seen_by_receiver) return needs_read;
        if (!write.is_crdt_operation) return could_undo_later_write(facts) ? needs_read : is_new;
    }
    const bool may_be_applied = state.seen_by_replica || state.seen_by_receiver || facts.may_have_seen;
    return may_be_applied && could_undo_later_write(facts) ? unknown : is_new;
}

}  // namespace

RetryVerdict judge_retry(const RetryFacts& facts) {
    using enum RetryVerdict;
    const RetryState& state = facts.write.retry;
    kit::invariant(facts.write.request.given(), "only a write with a request ID is judged as a retry");
    kit::invariant(state.verdict != reused && state.verdict != unknown, "a refused retry is not judged again");
    kit::invariant(state.verdict != needs_read || facts.evidence != Evidence::own_entry,
                   "a retry that needs a quorum read is not judged by one replica's entry");
    if (const auto verdict = recognise(facts)) return *verdict;
    if (state.attempt == Attempt::finishing) return facts.evidence == Evidence::memory ? needs_lookup : unknown;
    if (state.awaits_verdict()) return judge_unrecognised(facts);
    const bool is_overtaken = state.attempt == Attempt::first && facts.evidence == Evidence::quorum_read &&
                              (state.seen_by_replica || facts.may_have_seen);
    return is_overtaken && !is_harmless(facts) ? unknown : is_new;
}

port::Rejection rejection_of_retry(const KeyRequest& write, WallTime now) {
    if (write.retry.verdict == RetryVerdict::reused)
        return {wire::request_id_reused.error(), wire::request_id_reused.reason};
    kit::invariant(write.retry.verdict == RetryVerdict::unknown, "a retry is refused only by its verdict");
    if (write.retry.attempt == Attempt::finishing)
        return fail(Code::unavailable, "this node has not received the write");
    if (write.retry.attempt == Attempt::first)
        return port::reject(Code::invalid_request, wire::Reason::outcome_unknown,
                            "a replica has already stored a write with this request_id, and applying it again could "
                            "undo a later write. Read the key, and use a new ID if the write is still needed");
    const std::string created =
        kit::creation_time(write.request, now)
            ? kit::text("was created ", age_of_request(write, now).us / 1000, " ms ago by this node's clock")
            : "does not begin with a timestamp";
    return port::reject(Code::invalid_request, wire::Reason::outcome_unknown,
                        kit::text("the nodes cannot tell whether an earlier attempt with this request_id was applied, "
                                  "and applying it again could undo a later write. The ID ",
                                  created, ". Read the key, and use a new ID if the write is still needed"));
}

const Version* version_of(const KeyRequest& write, const Reading* reading) {
    if (reading == nullptr) return nullptr;
    const auto version = std::ranges::find(reading->versions, write.request, &Version::request);
    return version == reading->versions.end() ? nullptr : &*version;
}

Duration age_of_request(const KeyRequest& write, WallTime now) {
    if (write.retry.attempt == Attempt::first) return Duration{0};
    const WallTime created = kit::creation_time(write.request, now).value_or(WallTime{0});
    return Duration{std::max<std::int64_t>(now.us - created.us, 0)};
}

Instant creation_of_request(const KeyRequest& write, const Now& now) {
    return Instant{now.steady.us - age_of_request(write, now.wall).us};
}

}  // namespace ashlar::request
