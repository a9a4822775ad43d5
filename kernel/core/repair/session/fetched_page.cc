#include "repair/session/fetched_page.h"

#include <utility>

#include "base/clock_skew.h"
#include "base/token_ranges.h"
#include "kit/text.h"
#include "wire/compressed_lines.h"

namespace ashlar::repair {

FetchedPage::FetchedPage(const wire::FetchResponse& response, Rules rules)
    : rules_(std::move(rules)),
      received_(response.compressed.block),
      decoded_bytes_(response.compressed.decoded_bytes),
      is_consistent_(received_.empty() ? decoded_bytes_ == 0 : decoded_bytes_ != 0 && response.lines.empty()) {
    if (!received_.empty()) return;
    std::size_t size = 0;
    for (const wire::ScanLine& line : response.lines) size += line.key.size() + line.entry.size();
    received_.reserve(size);  // The views below stay valid, because the buffer never grows again.
    const auto keep = [this](View bytes) {
        return View(received_.append(bytes)).substr(received_.size() - bytes.size());
    };
    writes_.reserve(response.lines.size());
    for (const wire::ScanLine& line : response.lines)
        writes_.push_back(Write{EntryKey{line.token, rules_.table, keep(line.key)}, keep(line.entry)});
}

Result<void> FetchedPage::decompress() {
    std::vector<wire::ScanLine> lines;
    if (!is_consistent_ || !wire::decompress_lines({received_, decoded_bytes_}, decoded_, lines))
        return fail(Code::corrupt, "a replica sent a compressed page that is damaged");
    writes_.reserve(lines.size());
    for (const wire::ScanLine& line : lines)
        writes_.push_back(Write{EntryKey{line.token, rules_.table, line.key}, line.entry});
    return {};
}

Result<void> FetchedPage::open() {
    if (is_open_) return {};
    const auto& [table, asked, resolver, now, clock_skew] = rules_;
    if (decoded_bytes_ != 0 || !is_consistent_)
        if (auto restored = decompress(); !restored) return restored;
    Reading reading;
    for (const Write& write : writes_) {
        const Token token = write.key.token;
        if (!base::holds_any(asked, {token, token}))
            return fail(Code::corrupt, kit::text("a replica sent token ", token, ", which was not requested"));
        if (auto valid = resolver.resolver->check(write.entry); !valid) return valid;
        bytes_ += sizeof(Token) + write.key.key.size() + write.entry.size();
        if (!resolver.stamps_decide()) continue;
        if (auto read = resolver.resolver->read(write.entry, now, reading); !read) return read;
        for (const Version& version : reading.versions) {
            Latest& latest = base::lead_of(version.wall, now) > clock_skew ? beyond_skew_ : within_skew_;
            if (latest.stamp < version.wall) latest = {version.wall, write.entry};
        }
    }
    is_open_ = true;
    return {};
}

std::vector<View> FetchedPage::latest_entries() const {
    std::vector<View> out;
    for (const Latest& latest : {within_skew_, beyond_skew_})
        if (!latest.entry.empty()) out.push_back(latest.entry);
    return out;
}

}  // namespace ashlar::repair
