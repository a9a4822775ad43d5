// remove --prefix: all keys of a group, or of a range in it.
#pragma once

#include "connection/requests.h"

namespace ashlar::cli {

struct PrefixRemoval {
    std::string table;
    KeyRange keys;
    thrift::RequestOptions options;
    bool sure = false;  ///< also if the prefix names no group
};

/// Lists the keys, and removes each with the context of the list: what others write meanwhile stays.
Exit remove_prefix(const PrefixRemoval& removal, Session& session);

}  // namespace ashlar::cli
