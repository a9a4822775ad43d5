// Returns the metric of rejected waiting calls. The feed and the client port share it, since both limit such calls.
#pragma once

#include "ashlar/host.h"

namespace ashlar::feed {

inline Meter::Counter& refused_waits(Meter& meter) {
    return meter.metric("ashlar_waits_refused_total",
                        "Calls of watchers and followers that were rejected because of limits.waits, or because "
                        "waiting clients had their share of the connections.");
}

}  // namespace ashlar::feed
