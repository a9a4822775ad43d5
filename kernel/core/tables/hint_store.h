// Counts this node's hints and limits their space. It is implemented in kernel/core/handoff.
//
// Call admit() before applying a write for an absent replica, and kept() afterwards. Event loop only.
#pragma once

#include "ashlar/result.h"
#include "ashlar/types.h"
#include "tables/hint_record.h"

namespace ashlar::tables {

class HintStore {
public:
    /// Fails with overloaded if there is no space. The write has not been acknowledged yet, so the coordinator can ask
    /// the next fallback node.
    virtual Result<void> admit(const HintWrite& record) = 0;
    /// Counts a hint that the engine has stored.
    virtual void kept(NodeId owner, const HintWrite& record) = 0;
    /// Stores a hint for a replica that did not acknowledge this entry, and the entry too unless it is already `held`.
    /// The hint counts towards no quorum, so if there is no space it is dropped, and a metric records that.
    virtual void store(NodeId owner, const EntryKey& key, View entry, bool held) = 0;

protected:
    ~HintStore() = default;
};

}  // namespace ashlar::tables
