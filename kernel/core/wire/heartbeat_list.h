// Encodes and decodes a list of heartbeat marks.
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
/// Marks `in` as failed unless the nodes are strictly ascending and every version that a mark implies is at least 0.
void read_heartbeats(kit::Reader& in, std::vector<HeartbeatMark>& marks);

}  // namespace ashlar::wire
