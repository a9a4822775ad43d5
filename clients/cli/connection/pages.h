// A table page by page, the way scan and export walk it.
#pragma once

#include <functional>

#include "connection/session.h"

namespace ashlar::cli {

/// Asks for page after page and hands each to `take`, which says whether to go on; it may
/// change the request for the next page (its limit). Ends after the last page.
/// Pages are reads: a node lost half-way is asked again elsewhere, so no entry is skipped or doubled.
Result<Done> each_page(Session& session, thrift::ScanRequest& request,
                       const std::function<bool(const thrift::ScanResponse&)>& take);

/// Which keys of a table are meant; what is empty says nothing.
struct KeyRange {
    std::string prefix;
    std::string from, to;  ///< the first that is meant, and the lowest that is not

    void fill(thrift::ScanRequest& request) const;
    /// Nodes before API version 7 ignore `from` and `to`, so each key that comes is looked at.
    bool holds(const std::string& key) const {
        return key.starts_with(prefix) && from <= key && (to.empty() || key < to);
    }
};

}  // namespace ashlar::cli
