// Decides whether a write with a request ID may be applied, so that a retry does not replace a later write.
//
// An earlier attempt is recognised by its ID, either among the recent requests in a node's memory or in the key's
// entry. Both are limited, so a write that is not recognised may still be a retry. It is applied if the replicas
// remember all requests since its ID was created, or if it could not undo a later write. Otherwise its outcome is
// unknown.
//
// A first attempt can be delayed until its retry has succeeded. It is not applied if this node remembers its ID, or if
// the write reads first and one of the replicas that respond does. Any further check would rely on the client's clock,
// and refuse good writes.
//
// "Request IDs" in docs/internals/request-limits.md is the specification, and decision 152 has the reasons.
#pragma once

#include "request/coordinator/rules/key_request.h"
#include "tables/write_rules.h"

namespace ashlar::request {

/// The time in a request ID is relied on if it is at most this far ahead of the nodes' clocks.
inline constexpr Duration request_clock_tolerance = milliseconds(100);

/// Where the coordinator has just looked for an earlier attempt. It always looks in its memory first, and in the
/// entries as it comes to read them.
enum class Evidence : std::uint8_t { memory, own_entry, quorum_read };

struct RetryFacts {
    const tables::WriteRules& rules;
    const ConflictResolver& resolver;
    const KeyRequest& write;
    Evidence evidence = Evidence::memory;

    /// With Evidence::memory, the write that this node remembers under the same ID, if there is one.
    const RecentRequests::Outcome* remembered = nullptr;

    // The remaining facts go with the two other kinds of evidence.
    FoundEntry found = {};
    /// The resolver has already merged this CRDT operation into the entry.
    bool is_merged = false;
    /// This node has stored an attempt with this ID, or its memory does not reach back far enough (age_of_request).
    bool may_have_seen = false;
    WallTime now{0};
    /// A write from before this time may have been removed and purged, and would then have left no trace.
    WallTime purged_until{0};
};

/// Returns the verdict on a write that has a request ID. The caller stores it in `write.retry`, and asks again whenever
/// it has more evidence. After a quorum read, the verdict is never `needs_lookup` or `needs_read`.
RetryVerdict judge_retry(const RetryFacts& facts);

/// Whether applying the write a second time changes nothing. That holds only for a remove with a context, which deletes
/// the same versions again. Under last-write-wins it would get a new timestamp, and delete later writes too.
inline bool is_idempotent(const tables::WriteRules& rules, const KeyRequest& write) {
    return write.is_remove() && !write.replaces_found() && !rules.is_last_write_wins;
}

/// Returns the error for a write whose verdict is `reused` or `unknown`.
port::Rejection rejection_of_retry(const KeyRequest& write, WallTime now);

/// Returns the version in `reading` that an attempt of this write has created, or nullptr.
const Version* version_of(const KeyRequest& write, const Reading* reading);

/// Returns how far back a node's memory must reach to rule out an earlier attempt. That is the age of the request ID,
/// or forever if the ID has no time. It is zero for a first attempt, to which a node objects only if it remembers the
/// ID.
Duration age_of_request(const KeyRequest& write, WallTime now);
/// Returns the beginning of that span on the steady clock.
Instant creation_of_request(const KeyRequest& write, const Now& now);

}  // namespace ashlar::request
