// The keys that a scan selects with its prefix and range, and the tokens at which they lie.
//
// The keys are contiguous if they are within one key group, or if the partitioner keeps keys in order. Such a scan is a
// *list*, and reads only those keys. Any other scan reads the whole table and filters it.
#pragma once

#include "port/request.h"
#include "request/scan/page_token.h"
#include "ring/key_groups.h"

namespace ashlar::request {

struct KeyWindow {
    Bytes low;   ///< The inclusive lower bound.
    Bytes high;  ///< The exclusive upper bound, or empty if there is none.
    TokenRange tokens;
    bool is_list = false;

    bool holds(View key) const { return View(low) <= key && (high.empty() || key < View(high)); }
    /// Returns the bound at which a scan of contiguous keys ends in this direction, for RangeQuery::stop.
    View stop(bool reverse) const { return reverse ? low : high; }
    /// Clamps a page position to this window, because the position may come from a scan with other bounds.
    Page within(Page page) const;
};

/// Returns the keys and tokens that a scan request selects. `keeps_order` is the partitioner's keeps_key_order.
KeyWindow window_of(const port::Request& request, const Partitioner& partitioner, bool keeps_order,
                    ring::Separator separator);

/// Whether `key` lies beyond the bound `stop` in the direction of the scan. An empty `stop` means no bound.
inline bool is_behind_stop(View key, View stop, bool reverse) {
    return !stop.empty() && (reverse ? key < stop : stop <= key);
}

}  // namespace ashlar::request
