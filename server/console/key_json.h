// Describes one key for the console: its versions with their values, and the nodes that hold them. The code is pure.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "server/inspect/explanation.h"

namespace ashlar::server {

/// The first bytes of a value that a read returned. The hash identifies the ExplainedVersion that it belongs to.
struct FoundValue {
    std::uint64_t hash = 0;  ///< kit::hash64 of the whole value.
    std::string begin;
};
/// The maximum number of bytes of a value that are shown.
inline constexpr std::size_t value_shown_max = 4096;

boost::json::object key_json(const Explanation& explanation, const std::string& key,
                             const std::vector<FoundValue>& values);

}  // namespace ashlar::server
