#include "request/scan/scan_work.h"

#include <algorithm>

namespace ashlar::request {

Result<void> ScanWork::walk() {
    Reading reading;
    ScannedEntries& entries = result.entries;
    const KeyWindow& keys = filter_.keys;
    while (entries.size() < bounds_.entries && entries.bytes() < bounds_.bytes) {
        auto more = gathered_->next();
        if (!more) return more.error();
        if (!*more) {
            // If a replica's response ended early because of a limit, the next read resumes at that key.
            result.next = gathered_->cut() ? Page{table_, reverse_, gathered_->cut_token(), gathered_->cut_key()}
                                           : page_behind(tokens_, table_, reverse_);
            return {};
        }
        const EntryKey key = gathered_->key();
        ++result.looked;
        if (!keys.holds(key.key)) continue;
        if (auto read = resolver_.read(gathered_->entry(), now_, reading); !read) return read;
        if (reading.values == 0 && !filter_.with_removed) continue;
        if (entries.empty())
            entries.reserve(std::min<std::size_t>(gathered_->lines_about(), bounds_.entries),
                            filter_.keys_only ? 0 : std::min<std::uint64_t>(gathered_->bytes_about(), bounds_.bytes));
        entries.add(key.token, key.key, reading, filter_.keys_only);
    }
    // If a scan of contiguous keys ends exactly as the page fills up, the client is spared an empty last page.
    if (keys.is_list && gathered_->is_finished())
        result.next = page_behind(tokens_, table_, reverse_);
    else
        result.next = Page{table_, reverse_, gathered_->key().token, Bytes(gathered_->key().key)};
    return {};
}

}  // namespace ashlar::request
