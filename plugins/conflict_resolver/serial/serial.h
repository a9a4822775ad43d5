// One version per key, in the order that the key's leader has given: of two entries the one with the higher ballot
// stays, and under one ballot the later step.
//
// The nodes do the rest (kernel/core/request/serial): they make the entries, and end values whose time is up by a
// write. So settle() never turns a value into a tombstone, as other resolvers do: a replica with a fast clock would
// then hold something that no majority has stored. Pure, any thread, no state.
#pragma once

#include "ashlar/conflict_resolver.h"

namespace ashlar::serial {

class Serial final : public ConflictResolver {
public:
    bool needs_held(const Change&) const noexcept override { return true; }
    /// Only a leader may change an entry, and it needs no resolver for that. So this fails, but for a remove of
    /// nothing, by which nodes learn the format.
    Result<Bytes> update(View held, const Change& change) const noexcept override;
    Result<Bytes> join(View a, View b) const noexcept override;
    Result<void> read(View entry, WallTime now, Reading& reading) const noexcept override;
    Result<Bytes> settle(View entry, const Keep& keep) const noexcept override;
    Result<void> check(View entry) const noexcept override;
};

}  // namespace ashlar::serial
