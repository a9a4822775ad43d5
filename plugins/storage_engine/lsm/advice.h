// What an operator can do about a file that is damaged or missing: the end of every such message.
#pragma once

#include "ashlar/types.h"

namespace ashlar::lsm {

/// An older copy will not do: the node would give out numbers of writes a second time.
inline constexpr View damage_advice =
    ". Nothing was changed. Restore a copy of the whole data directory that was taken after this node last ran, or "
    "start with an empty directory as a new node without data";

}  // namespace ashlar::lsm
