// Checks which nodes a response rests on, by watching the messages of its request:
//
// - A read that is not marked as degraded has the responses of R replicas with complete data.
// - A strict read and a scan are never degraded.
// - "Not found", the value of a CRDT and the sum of an increment come from at least one replica with complete data.
#pragma once

#include "availability_oracle.h"

namespace ashlar::sim {

std::unique_ptr<RequestObserver> make_read_audit(ObservedWorld world);

}  // namespace ashlar::sim
