// The part of the agreed state that exists only while partitions move, as bytes; private to agreed.cc.
#pragma once

#include "kit/bytes.h"
#include "port/ring_move.h"

namespace ashlar::ledger {

/// Whether it says more than nodes below protocol 5 can read.
bool is_overtaken(const port::RingMove& move);
/// `as_differences`: former rings may be written as their differences from the wanted one (format 1000).
void put_move(kit::Writer& out, const Ring& wanted, const port::RingMove& move, bool overtaken, bool as_differences);
/// Spoils the reader if the bytes cannot be that.
void take_move(kit::Reader& in, Ring& wanted, port::RingMove& move, bool overtaken);
/// Whether spans, terms and former rings fit together; that each ring is well-formed is checked where all are.
bool move_holds(const Ring& wanted, const port::RingMove& move);

}  // namespace ashlar::ledger
