// Encodes the part of the cluster metadata that exists only during rebalancing. Private to agreed.cc.
#pragma once

#include "kit/bytes.h"
#include "port/ring_move.h"

namespace ashlar::ledger {

/// Whether the move has too many former rings, or a superseded destination, for nodes before protocol 5 to read.
bool is_overtaken(const port::RingMove& move);
/// With `as_differences` (format 1000), former rings may be written as their differences from the wanted ring.
void put_move(kit::Writer& out, const Ring& wanted, const port::RingMove& move, bool overtaken, bool as_differences);
/// Marks the reader as failed if the bytes are malformed.
void take_move(kit::Reader& in, Ring& wanted, port::RingMove& move, bool overtaken);
/// Whether the spans, terms and former rings are consistent. The caller checks that each ring is well-formed.
bool move_holds(const Ring& wanted, const port::RingMove& move);

}  // namespace ashlar::ledger
