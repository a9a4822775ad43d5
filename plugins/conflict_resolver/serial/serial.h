// Keeps one version per key, in the order that the key's leader has assigned. A merge keeps the entry with the higher
// Paxos ballot, and within one ballot the entry that the leader created later.
//
// The kernel does the rest (kernel/features/serial). It creates the entries, and expires a value by writing a
// tombstone. Unlike in other resolvers, settle() therefore never turns a value into a tombstone, because a replica with
// a fast clock would then hold something that no majority has stored. The class has no state, and may be used on any
// thread.
#pragma once

#include "ashlar/conflict_resolver.h"

namespace ashlar::serial {

class Serial final : public ConflictResolver {
public:
    bool needs_held(const Change&) const noexcept override { return true; }
    /// Always fails, because only a leader may change an entry and it needs no resolver for that. The exception is a
    /// remove of an absent key, from which a node learns the format of the entries.
    Result<Bytes> update(View held, const Change& change) const noexcept override;
    Result<Bytes> join(View a, View b) const noexcept override;
    Result<void> read(View entry, WallTime now, Reading& reading) const noexcept override;
    Result<Bytes> settle(View entry, const Keep& keep) const noexcept override;
    Result<void> check(View entry) const noexcept override;
};

}  // namespace ashlar::serial
