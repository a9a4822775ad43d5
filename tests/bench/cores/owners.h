// Which node has which keys of a load, as a client finds out that knows the ring (docs/client_author.md).
#pragma once

#include <cstdint>
#include <map>
#include <vector>

namespace ashlar::bench {

/// Asks the node at `port` for the ring. By the port of the first owner: the numbers of its keys, of so many.
std::map<std::uint16_t, std::vector<std::uint32_t>> keys_by_owner(std::uint16_t port, std::uint32_t keys);

}  // namespace ashlar::bench
