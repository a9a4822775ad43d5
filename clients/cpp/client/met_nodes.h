// What a client has learnt about a cluster from the nodes that it has met. Any thread may use it.
#pragma once

#include <atomic>
#include <limits>

#include "client/fault.h"

namespace ashlar::client {

class MetNodes {
public:
    void note(const thrift::HelloResponse& hello) {
        note_epoch(hello.epoch);
        std::int32_t known = oldest_api_;
        while (hello.api_version < known && !oldest_api_.compare_exchange_weak(known, hello.api_version)) {
        }
    }
    void note_epoch(std::int64_t reported) {
        std::int64_t known = epoch_;
        while (known < reported && !epoch_.compare_exchange_weak(known, reported)) {
        }
    }

    bool has_node_before(std::int32_t api_version) const { return oldest_api_ < api_version; }
    /// Whether the node may only have failed to find the table because its cluster metadata is older than another's.
    bool is_behind(const Fault& fault) const {
        const std::int64_t epoch = fault.refusal.achieved.epoch;
        return fault.refusal.error_code == api.ERROR_NOT_FOUND && !fault.may_have_landed() && 0 < epoch &&
               epoch < epoch_;
    }

private:
    std::atomic<std::int64_t> epoch_ = 0;
    std::atomic<std::int32_t> oldest_api_ = std::numeric_limits<std::int32_t>::max();
};

}  // namespace ashlar::client
