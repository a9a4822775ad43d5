// Encodes and decodes a list of HeartbeatMark, the compact form of gossip digests in large clusters.
//
// The bytes are those of any other list of fields: a count, and for each mark the node and four varints. The list has
// its own code because a node of a large cluster handles thousands of marks a second.
#pragma once

#include <cstddef>
#include <vector>

#include "kit/bytes.h"
#include "wire/roster_entry.h"

namespace ashlar::wire {

std::size_t heartbeats_bytes(const std::vector<HeartbeatMark>& marks);
void write_heartbeats(const std::vector<HeartbeatMark>& marks, kit::Writer& out);
/// Decodes the list. Marks `in` as failed if the nodes are not strictly ascending, or an age exceeds its heartbeat.
void read_heartbeats(kit::Reader& in, std::vector<HeartbeatMark>& marks);

}  // namespace ashlar::wire
