// Keeps one version per key, in the order that the key's leader has assigned. A merge keeps the entry with the higher
// Paxos ballot, and within one ballot the entry that the leader created later.
//
// The entries are created by kernel/features/serial, which also expires values by writing tombstones. Unlike in other
// resolvers, settle() never turns an expired value into a tombstone. If it did, a replica with a fast clock would hold
// a tombstone that no majority has stored.
// The class has no state, and may be used on any thread.
#pragma once

#include "ashlar/conflict_resolver.h"

namespace ashlar::serial {

class Serial final : public ConflictResolver {
public:
    bool needs_held(const Change&) const noexcept override { return true; }
    /// Fails, because only the key's leader may change an entry, and the leader does not call this method. The
    /// exception is the removal of an absent key, which a node performs in order to find out the resolver's entry
    /// format.
    Result<Bytes> update(View held, const Change& change) const noexcept override;
    Result<Bytes> join(View a, View b) const noexcept override;
    Result<void> read(View entry, WallTime now, Reading& reading) const noexcept override;
    Result<Bytes> settle(View entry, const Keep& keep) const noexcept override;
    Result<void> check(View entry) const noexcept override;
};

}  // namespace ashlar::serial
