// Formats ring statistics for `ashlar cluster plan` and `ashlar cluster simulate`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace ashlar::cli {

/// Formats a ratio in thousandths, so that 1042 becomes "1.04".
std::string ratio_text(std::int64_t milli);
/// Describes the failures that a cluster survives, as in "any 2 nodes, no rack".
std::string loss_text(std::int64_t nodes, std::int64_t racks, std::optional<std::int64_t> machines = std::nullopt);

}  // namespace ashlar::cli
