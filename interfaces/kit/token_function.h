// The values of RingResponse.token_function, which tells clients how to compute the token of a key.
#pragma once

#include <cstdint>

#include "ashlar/partitioner.h"

namespace ashlar::kit {

inline constexpr View xxh3_function = "xxh3";
inline constexpr View key_prefix_function = "key_prefix";

/// Returns the function of a partitioner with these capabilities, or an empty string if it declares none.
constexpr View token_function(std::uint64_t capabilities) {
    if ((capabilities & xxh3_tokens) != 0) return xxh3_function;
    return (capabilities & key_prefix_tokens) != 0 ? key_prefix_function : View();
}

}  // namespace ashlar::kit
