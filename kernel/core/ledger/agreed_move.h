// Encodes the part of the cluster metadata that exists only during rebalancing. Private to agreed.cc.
#pragma once

#include "kit/bytes.h"
#include "port/ring_move.h"

namespace ashlar::ledger {

/// Whether the rebalancing needs format 300, because it has too many earlier rings or moves data to an earlier ring.
bool is_overtaken(const port::RingMove& move);
/// Encodes a rebalancing. With `as_differences`, earlier rings may be written as differences from the target ring.
void put_move(kit::Writer& out, const Ring& wanted, const port::RingMove& move, bool overtaken, bool as_differences);
/// Decodes what put_move() wrote. Marks the reader as failed if the bytes are malformed.
void read_move(kit::Reader& in, Ring& wanted, port::RingMove& move, bool overtaken);
/// Whether the moving ranges refer only to valid rings, stages and epochs. The caller validates the rings themselves.
bool move_holds(const Ring& wanted, const port::RingMove& move);

}  // namespace ashlar::ledger
