// The description of a slow request, which the coordinator passes to the slow log (server/slow_log).
#pragma once

#include <cstdint>
#include <string>

#include "ashlar/types.h"
#include "wire/wait.h"

namespace ashlar::wire {

inline constexpr std::size_t slow_key_bytes_max = 128;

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

}  // namespace ashlar::wire
