// Records that a strict quorum acknowledged the first write of a key, so that a change feed must deliver it.
#pragma once

#include <string>

#include "ashlar/types.h"

namespace ashlar::sim {

struct AcknowledgedWrite {
    std::string table;
    Bytes key;
    Instant sent, acknowledged;
};

}  // namespace ashlar::sim
