// Converts the replica counts that an operator gives into those that a table stores.
#pragma once

#include <algorithm>

#include "ashlar/replicator.h"
#include "ashlar/result.h"
#include "kit/text.h"

namespace ashlar::kit {

/// Returns the replication that is stored for an operator's setting. A count of 0, as in "west=0", only confirms that a
/// data centre is to have no replicas, and is left out because replicators and earlier releases reject it.
inline Result<Replication> without_zero_counts(Replication asked) {
    auto& counts = asked.per_datacentre;
    if (counts.empty()) return asked;
    std::ranges::sort(counts);
    const auto twice = std::ranges::adjacent_find(counts, {}, [](const auto& one) { return View(one.first); });
    if (twice != counts.end())
        return fail(Code::invalid_request,
                    text("data centre '", twice->first, "' has more than one replica count: list it once"));
    std::erase_if(counts, [](const auto& one) { return one.second == 0; });
    if (counts.empty()) return fail(Code::invalid_request, "a table needs at least 1 replica");
    return asked;
}

}  // namespace ashlar::kit
