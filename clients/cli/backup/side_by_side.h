// Runs several transfers in parallel, each on its own thread.
#pragma once

#include <cstddef>
#include <functional>

#include "common/result.h"

namespace ashlar::cli::backup {

/// Calls act(i, lane) for each i below `count` on up to `lanes` threads, where `lane` identifies the thread. The
/// caller's thread calls `meanwhile` about once a second. Returns the first failure of either function, after which no
/// further call begins.
Result<Done> side_by_side(std::size_t count, std::size_t lanes,
                          const std::function<Result<Done>(std::size_t i, std::size_t lane)>& act,
                          const std::function<Result<Done>()>& meanwhile = {});

}  // namespace ashlar::cli::backup
