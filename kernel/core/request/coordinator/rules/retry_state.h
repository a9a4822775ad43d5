// What a node knows about the earlier attempts of a write. judge_retry.h turns it into a verdict.
#pragma once

#include <cstdint>

namespace ashlar::request {

enum class Attempt : std::uint8_t {
    first,      ///< The client says that it has not sent the write before, or gave no request ID.
    repeated,   ///< The client says that it has sent the write before, or is not known to mark its retries.
    finishing,  ///< The write's coordinator has failed. This node may only replicate a copy that it already has.
};

enum class RetryVerdict : std::uint8_t {
    is_new,        ///< No earlier attempt was applied, or applying the write again can do no harm.
    applied,       ///< An earlier attempt was applied. The write succeeds without creating a version.
    reused,        ///< The request ID belongs to a different write.
    unknown,       ///< An earlier attempt cannot be ruled out, so the write must not be applied.
    needs_lookup,  ///< There is no verdict until this node's entry has been looked up.
    needs_read,    ///< There is no verdict until a quorum of the replicas has been read.
};

struct RetryState {
    Attempt attempt = Attempt::first;
    /// The latest result of judge_retry(). Only a write whose verdict is `is_new` may create a version.
    RetryVerdict verdict = RetryVerdict::is_new;
    /// The client gave no request ID, and a node generated one to forward the write.
    bool has_generated_id = false;
    /// A replica, which may be this node, has stored an attempt with this ID or cannot rule that out.
    bool seen_by_replica = false;
    /// The node that the client called has handled an attempt of this CRDT operation, or cannot rule that out.
    bool seen_by_receiver = false;

    static RetryState of(Attempt attempt) {
        return {attempt, attempt == Attempt::first ? RetryVerdict::is_new : RetryVerdict::needs_lookup};
    }
    bool awaits_verdict() const { return verdict == RetryVerdict::needs_lookup || verdict == RetryVerdict::needs_read; }
};

}  // namespace ashlar::request
