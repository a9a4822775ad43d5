// Runs a mirror or a comparison between real clusters, for `ashlar follow --into`.
#pragma once

#include "follow/options.h"

namespace ashlar::cli::mirror {

Result<Done> mirror_table(const follow::Options& wanted, Session& source);
/// Prints the keys that differ. Returns whether there are none.
Result<bool> print_comparison(const follow::Options& wanted, Session& source);

}  // namespace ashlar::cli::mirror
