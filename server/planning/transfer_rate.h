// The rate from which plans and the capacity advice estimate how long rebalancing takes.
#pragma once

#include <cstdint>

namespace ashlar::server {

/// How fast one node receives data, in bytes as the storage engine stores them. copy_bytes.h derives it from gossip.
struct TransferRate {
    std::uint64_t bytes_per_second = 30'000'000;  ///< This value is assumed until a node has measured one. Never 0.
    bool is_measured = false;

    std::uint64_t seconds_for(std::uint64_t bytes) const { return bytes / bytes_per_second; }
};

}  // namespace ashlar::server
