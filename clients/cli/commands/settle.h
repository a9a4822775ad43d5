// The command `settle` finds out whether a write to a serial table was applied after its response was lost.
#pragma once

#include "arguments/verb.h"

namespace ashlar::cli {

void describe_settle(Verb& settle);

}  // namespace ashlar::cli
