// Counts the hints of this node and bounds their space (implemented by kernel/core/handoff).
//
// Call admit() before a write for an absent owner is applied, and kept() after it. Loop only.
#pragma once

#include "ashlar/result.h"
#include "ashlar/types.h"
#include "tables/hint_record.h"

namespace ashlar::tables {

class HintStore {
public:
    /// Fails with overloaded, and the numbers, if there is no space. Nothing is acknowledged yet, so the next stand-in
    /// can be asked.
    virtual Result<void> admit(const HintWrite& record) = 0;
    /// The record was applied.
    virtual void kept(NodeId owner, const HintWrite& record) = 0;
    /// The owner did not acknowledge this entry: stores a hint, and the entry too unless this node `held` it already.
    /// The write counted towards no quorum, so without space the hint is dropped, and counted as dropped.
    virtual void store(NodeId owner, const EntryKey& key, View entry, bool held) = 0;

protected:
    ~HintStore() = default;
};

}  // namespace ashlar::tables
