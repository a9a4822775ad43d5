// The times against which the leader of a serial table's key judges requests. A plain value.
#pragma once

#include "ashlar/types.h"

namespace ashlar::serial {

struct LeaderTimes {
    WallTime now{0};
    /// The agreed time up to which tombstones may be purged. Every new write gets a later timestamp. This time never
    /// decreases, so it can be ahead of `now` after fast clocks have been corrected.
    WallTime purged_before{0};
    /// The earliest timestamp for a new write. The members may still agree to purge tombstones up to this time.
    WallTime writes_from{0};
    /// A request ID with a time in (recent_from, recent_until] was created after the last purge, so its record cannot
    /// have been purged, even if its time is before `purged_before`.
    WallTime recent_from{0}, recent_until{0};

    bool may_be_purged(WallTime id_time) const {
        return id_time <= purged_before && !(recent_from < id_time && id_time <= recent_until);
    }
};

}  // namespace ashlar::serial
