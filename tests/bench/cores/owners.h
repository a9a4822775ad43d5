// Finds the replica of each benchmark key from the ring, as a client library does (docs/internals/clients.md).
#pragma once

#include <cstdint>
#include <map>
#include <vector>

namespace ashlar::bench {

/// Groups the key numbers below `keys` by the client port of their first replica, using the ring of the node at `port`.
std::map<std::uint16_t, std::vector<std::uint32_t>> keys_by_owner(std::uint16_t port, std::uint32_t keys);

}  // namespace ashlar::bench
