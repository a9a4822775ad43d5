// A multi_get or multi_put under way: answers by position, sent when the last is in.
#pragma once

#include <optional>
#include <vector>

#include "request/memory_pools.h"
#include "request/scan/owned_answer.h"

namespace ashlar::request {

struct Batch {
    port::Call call = port::Call::multi_get;
    port::Ticket ticket;
    TableId table;
    std::optional<port::MirrorState> mirror;  ///< as of the beginning of a follower's multi_get
    std::vector<OwnedAnswer> answers;
    std::size_t left = 0;   ///< answers that are still out
    std::size_t bytes = 0;  ///< gathered so far
    std::size_t kept = 0;   ///< The requests in flight that its answers count as (Operations::keep_result).
    std::vector<Reservation> large_claims;  ///< One for each large answer.

    void clear() {
        std::vector<OwnedAnswer>().swap(answers);
        large_claims.clear();
        left = bytes = kept = 0;
    }
};

}  // namespace ashlar::request
