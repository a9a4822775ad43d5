// Figures of a ring in words, for `ashlar cluster plan` and `simulate`. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace ashlar::cli {

/// 1042 as "1.04"
std::string ratio_text(std::int64_t milli);
/// "any 2 nodes, no rack": how many may be lost.
std::string loss_text(std::int64_t nodes, std::int64_t racks, std::optional<std::int64_t> machines = std::nullopt);

}  // namespace ashlar::cli
