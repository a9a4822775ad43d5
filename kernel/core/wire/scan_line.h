// A stored entry as scans and anti-entropy send it.
#pragma once

#include "ashlar/types.h"

namespace ashlar::wire {

struct ScanLine {
    Token token = 0;
    View key;
    View entry;
};

}  // namespace ashlar::wire
