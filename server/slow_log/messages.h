// The messages with which `ashlar slow` collects the slow requests of all nodes. They use the peer link.
#pragma once

#include <cstdint>
#include <vector>

#include "wire/module_message.h"
#include "wire/ref.h"
#include "wire/slow_entry.h"

namespace ashlar::server {

inline constexpr std::size_t slow_entries_max = 256;

struct SlowLogRequest {
    wire::Ref ref;
    Duration since{0};    ///< How far to look back.
    TableId table;        ///< If set, only requests to this table are wanted.
    wire::TraceId trace;  ///< If set, only requests of this trace are wanted.
    static const wire::MessageType type;
};
struct SlowLogResponse {
    wire::Ref ref;
    Duration uptime{0};
    std::uint64_t requests = 0;   ///< All client requests in the period, whatever their table and latency.
    std::uint64_t ungrouped = 0;  ///< Slow requests that are missing from `groups` because of its size limit.
    std::vector<wire::SlowEntry> groups;
    std::vector<wire::SlowEntry> slowest;
    static const wire::MessageType type;
};

}  // namespace ashlar::server
