// Several transfers at a time, each on a thread of its own.
#pragma once

#include <cstddef>
#include <functional>

#include "common/result.h"

namespace ashlar::cli::backup {

/// Calls act(i, lane) for each i below `count`, up to `lanes` at a time; no two calls at a time have the same lane.
/// Gives the first failure, after which no other call begins. `meanwhile` is called now and then on the caller's
/// thread; its failure counts, too.
Result<Done> side_by_side(std::size_t count, std::size_t lanes,
                          const std::function<Result<Done>(std::size_t i, std::size_t lane)>& act,
                          const std::function<Result<Done>()>& meanwhile = {});

}  // namespace ashlar::cli::backup
