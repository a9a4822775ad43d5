// The messages with which `ashlar slow` collects the slow requests of all nodes. They use the peer link, and exist from
// protocol 13 on.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "wire/ref.h"
#include "wire/wait.h"

namespace ashlar::wire {

inline constexpr std::size_t slow_key_bytes_max = 128;
inline constexpr std::size_t slow_entries_max = 256;

/// A W3C trace ID. Zero means that the client sent none.
struct TraceId {
    std::uint64_t high = 0, low = 0;
    bool given() const { return high != 0 || low != 0; }
    bool operator==(const TraceId&) const = default;
};

struct ClientName {
    std::string user;     ///< Empty without a client certificate.
    std::string address;  ///< Without the port.
    std::string library;  ///< What the client called itself in `hello`.
    auto operator<=>(const ClientName&) const = default;
};

/// One slow request, or a group of them with the same table, call, client and cause. For a group, the fields from
/// `took` on and the time in `wait` describe its slowest request.
struct SlowEntry {
    TableId table;
    std::uint8_t call = 0;  ///< A port::Call.
    ClientName client;
    bool many_clients = false;  ///< There were too many groups to tell the clients apart, so `client` is empty.
    Wait wait;
    std::uint64_t count = 1;
    std::uint64_t failed = 0;
    Duration latest_ago{0};
    Duration took{0};
    Duration ago{0};
    NodeId coordinator;
    std::string key;  ///< For a scan, its prefix or first key.
    bool key_cut = false;
    TraceId trace;
};

struct SlowLogRequest {
    Ref ref;
    Duration since{0};  ///< How far to look back.
    TableId table;      ///< If set, only requests to this table are wanted.
    TraceId trace;      ///< If set, only requests of this trace are wanted.
};
struct SlowLogResponse {
    Ref ref;
    Duration uptime{0};
    std::uint64_t requests = 0;   ///< All client requests of that time, whatever their table and latency.
    std::uint64_t ungrouped = 0;  ///< Slow requests for which no group had room.
    std::vector<SlowEntry> groups;
    std::vector<SlowEntry> slowest;
};

}  // namespace ashlar::wire
