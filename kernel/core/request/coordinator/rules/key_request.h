// What a client has asked for one key. This is the part of an operation that the rules in this directory can see.
#pragma once

#include "ashlar/conflict_resolver.h"
#include "kit/hash.h"
#include "port/request.h"
#include "request/coordinator/rules/retry_state.h"
#include "request/versions/recent_requests.h"

namespace ashlar::request {

/// Whether a single-key call is a write.
inline bool writes(port::Call call) {
    return call == port::Call::put || call == port::Call::remove || call == port::Call::put_if ||
           call == port::Call::settle || call == port::Call::increment;
}

/// Where the causal context of a write came from.
enum class ContextSource : std::uint8_t { none, client, read };

/// The members of KeyRequest that own no memory.
struct KeyRequestFields {
    TableId table;
    Token token = 0;
    RequestId request;
    WallTime stamp{0};       ///< For last-write-wins: the latest timestamp seen, and later the write's own.
    Duration ttl{0};         ///< Zero means that the value never expires.
    WallTime expires{0};     ///< If set, the client chose this expiry time, and `ttl` is the time that remained.
    WallTime written_at{0};  ///< If set, the value is being restored and was first written at this time.
    port::Call call = port::Call::get;
    ContextSource context = ContextSource::none;
    bool overwrite = false;
    /// The value is a CRDT operation, such as an increment. It would take effect twice if two nodes applied it.
    bool is_crdt_operation = false;
    /// The context names versions unknown to this node, so a read must confirm them.
    bool is_context_doubted = false;
    /// The coordinator reads the other replicas only to bring its own entry up to date (WritePlan::Action::catch_up).
    bool catches_up = false;
    RetryState retry;
};

struct KeyRequest : KeyRequestFields {
    Bytes key;
    Bytes value;
    Bytes seen;  ///< The causal context on which the write builds.

    bool writes() const { return request::writes(call); }
    bool is_remove() const { return call == port::Call::remove; }
    bool is_restore() const { return written_at.us != 0; }
    bool has_context() const { return context != ContextSource::none; }
    bool has_client_id() const { return request.given() && !retry.has_generated_id; }
    /// Whether a write with the same request ID may already have been applied.
    bool may_be_duplicate() const { return has_client_id() || retry.attempt == Attempt::finishing; }
    /// Whether the write replaces whatever a read finds, instead of the versions that its client has seen.
    bool replaces_found() const {
        if (context == ContextSource::client) return false;
        return is_remove() || call == port::Call::put_if || (overwrite && writes());
    }
    /// Whether the request begins with a quorum read.
    bool reads_first() const {
        if (retry.attempt == Attempt::finishing) return false;
        if (retry.verdict == RetryVerdict::needs_read || catches_up) return true;
        if (call == port::Call::put) return overwrite && !has_context();
        return !is_remove() || !has_context();
    }
};

/// Returns the name under which nodes remember the write.
inline RecentRequests::Name name_of(const KeyRequest& write) {
    return RecentRequests::Name{write.request, write.table, kit::hash64(write.key)};
}

/// Returns the hash of the write's value, which a retry must match.
inline std::uint64_t content_of(const KeyRequest& write) {
    return write.is_remove() ? RecentRequests::removal : kit::hash64(write.value);
}

/// The entry of a key, as this node stores it or as a quorum read has merged it.
struct FoundEntry {
    View bytes;                        ///< Empty if the key has no entry.
    const Reading* reading = nullptr;  ///< The decoded entry, or nullptr if the key has none.
    bool is_own = false;               ///< A quorum read needed only this node's entry, and found it in memory.

    bool has_value() const { return reading != nullptr && reading->values > 0; }
};

}  // namespace ashlar::request
