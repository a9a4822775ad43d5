// The pages of a scan. Each page token is a position, so a page can be fetched from any node, and fetched again.
#pragma once

#include <algorithm>

#include "ashlar/client.h"
#include "client/fault.h"

namespace ashlar::client {

class Pages {
public:
    Pages(const std::string& table, const KeyRange& range, const ScanOptions& options) : left_(options.limit) {
        request.__set_table(table);
        if (!range.prefix.empty()) request.__set_prefix(range.prefix);
        if (!range.from.empty()) request.__set_from_key(range.from);
        if (!range.to.empty()) request.__set_to_key(range.to);
        if (options.reverse) request.__set_reverse(true);
        if (options.keys_only) request.__set_keys_only(true);
        request.limit = page_limit();
    }

    bool has_more() const { return has_more_; }
    /// Processes the response to `request`: removes the entries outside the range, and prepares the next request.
    Result<void> advance(thrift::ScanResponse& page) {
        // The CLI does not wait for a node's version, and must never act on keys that an unsupported node adds.
        std::erase_if(page.entries, [this](const thrift::ScanEntry& entry) {
            return entry.key < request.from_key || (request.__isset.to_key && entry.key >= request.to_key);
        });
        if (page.__isset.page && request.__isset.page && request.page == page.page)
            return fail(Code::corrupt, "the node returned the same page twice; stopping to avoid an endless loop");
        has_more_ = page.__isset.page && (left_ == 0 || left_ > page.entries.size());
        left_ -= std::min<std::uint64_t>(left_, page.entries.size());
        request.__set_page(page.page);
        request.limit = page_limit();
        return {};
    }

    thrift::ScanRequest request;

private:
    std::int32_t page_limit() const { return static_cast<std::int32_t>(std::min<std::uint64_t>(left_, 1000)); }

    std::uint64_t left_;  ///< The number of entries still wanted, or 0 if there is no limit.
    bool has_more_ = true;
};

}  // namespace ashlar::client
