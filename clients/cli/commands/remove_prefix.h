// Implements `remove --prefix`, which removes all keys of a key group or of a range in it.
#pragma once

#include "connection/requests.h"

namespace ashlar::cli {

struct PrefixRemoval {
    std::string table;
    KeyRange keys;
    thrift::RequestOptions options;
    bool sure = false;  ///< Allows a prefix that does not identify a key group.
};

/// Scans the keys and removes each with the causal context from the scan, so that concurrent writes survive.
Exit remove_prefix(const PrefixRemoval& removal, Session& session);

}  // namespace ashlar::cli
