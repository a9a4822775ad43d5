#include "request/scan/scan_work.h"

#include "tables/hybrid_clock.h"

namespace ashlar::request {

Result<void> ScanWork::walk() {
    Reading reading;
    std::vector<port::ReplyVersion> values;
    std::uint64_t bytes = 0;
    const KeyWindow& keys = filter_.keys;
    while (result.entries.size() < bounds_.entries && bytes < bounds_.bytes) {
        auto more = gathered_->next();
        if (!more) return more.error();
        if (!*more) {
            // If a replica's part was cut short, the scan continues there.
            result.next = gathered_->cut() ? Page{table_, reverse_, gathered_->cut_token(), gathered_->cut_key()}
                                           : page_behind(tokens_, table_, reverse_);
            return {};
        }
        const EntryKey key = gathered_->key();
        ++result.looked;
        // Replicas that speak no protocol 11 read on behind the end of a list.
        if (keys.is_list && is_behind_stop(key.key, keys.stop(reverse_), reverse_)) return {};
        if (!keys.holds(key.key)) continue;
        if (auto read = resolver_.read(gathered_->entry(), now_, reading); !read) return read;
        if (reading.values == 0) continue;
        OwnedAnswer& entry = result.entries.emplace_back();
        entry.key.assign(key.key);
        entry.token = key.token;
        entry.context = reading.context;
        entry.stamp = tables::latest_of(reading);
        values_of(reading, values);
        if (!filter_.keys_only) entry.keep(values);
        bytes += entry.bytes();
    }
    // A list that just fills its page needs no other one.
    if (keys.is_list && gathered_->is_finished())
        result.next = page_behind(tokens_, table_, reverse_);
    else
        result.next = Page{table_, reverse_, gathered_->key().token, Bytes(gathered_->key().key)};
    return {};
}

}  // namespace ashlar::request
