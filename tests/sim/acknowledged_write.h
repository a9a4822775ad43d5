// The first write of a key, which a strict quorum has acknowledged.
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
