// The keys that a scan asks for, by its prefix and its range, and where on the ring they lie.
//
// Within one group, and under a partitioner that keeps the order, they lie side by side: such a scan is a *list*, and
// reads only them. Any other reads the whole table, and leaves out the rest. Pure.
#pragma once

#include "port/request.h"
#include "request/scan/page_token.h"
#include "ring/key_groups.h"

namespace ashlar::request {

struct KeyWindow {
    Bytes low;   ///< the first key that may come
    Bytes high;  ///< the lowest key that may not; empty: none
    TokenRange tokens;
    bool is_list = false;

    bool holds(View key) const { return View(low) <= key && (high.empty() || key < View(high)); }
    /// Where a list ends in this direction, as RangeQuery::stop.
    View stop(bool reverse) const { return reverse ? low : high; }
    /// Where a scan goes on that has come to `page`, which may be of a scan with other bounds.
    Page within(Page page) const;
};

/// `keeps_order`: the partitioner says keeps_key_order.
KeyWindow window_of(const port::Request& request, const Partitioner& partitioner, bool keeps_order,
                    ring::Separator separator);

/// Whether a list that stops at `stop` has ended before this key.
inline bool is_behind_stop(View key, View stop, bool reverse) {
    return !stop.empty() && (reverse ? key < stop : stop <= key);
}

}  // namespace ashlar::request
