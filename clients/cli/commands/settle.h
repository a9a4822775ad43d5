// settle: the outcome of a write to a serial table whose answer was lost.
#pragma once

#include "arguments/verb.h"

namespace ashlar::cli {

void describe_settle(Verb& settle);

}  // namespace ashlar::cli
