// The times against which the leader of a serial table's key judges requests. A plain value.
#pragma once

#include "ashlar/types.h"

namespace ashlar::serial {

struct LeaderTimes {
    WallTime now{0};
    /// The agreed time up to which tombstones may be purged. Every new write gets a later timestamp. This time never
    /// decreases, so it can be ahead of `now` after fast clocks have been corrected.
    WallTime purged_before{0};
    /// The earliest time for a new write, because the members may later agree to purge up to this time.
    WallTime writes_from{0};
    /// Request IDs with times in (recent_from, recent_until] are too recent to have been purged.
    WallTime recent_from{0}, recent_until{0};

    bool may_be_purged(WallTime id_time) const {
        return id_time <= purged_before && !(recent_from < id_time && id_time <= recent_until);
    }
};

}  // namespace ashlar::serial
