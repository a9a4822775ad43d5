#include "repair/hash_tree/bucket_scan.h"

#include <algorithm>

#include "kit/serial_entry.h"

namespace ashlar::repair {

namespace {

/// What one settled entry adds.
Content content_of(View key, View settled, WallTime now) {
    Content content;
    content.sum = hash_of(key, settled);
    content.keys = 1;
    // Such a value keeps its bytes when it expires, and waits for its purge as a tombstone does.
    if (const auto serial = kit::tag_of(settled) == kit::serial_head.tag ? kit::open_serial(settled) : std::nullopt) {
        if (serial->is_over(now)) {
            content.forgotten = serial->last_time();
            content.tombstones = 1;
        } else if (serial->expires.us != 0) {
            content.expires = serial->expires;
        }
        return content;
    }
    WallTime newest{0};  // of its tombstones: the entry is purged as a whole, once the last of them may be
    bool values = false;
    kit::EntryWalk walk(kit::without_records(settled));
    for (kit::StoredVersion version; walk.next(version);) {
        values = values || version.kind == VersionKind::value;
        if (version.kind == VersionKind::value && version.expires.us > 0)
            content.expires = std::min(content.expires, version.expires);
        if (version.kind != VersionKind::value)
            newest = std::max(newest, version.kind == VersionKind::removed ? version.wall : version.expires);
    }
    if (!values) {
        content.forgotten = newest;
        content.tombstones = 1;
    }
    return content;
}

}  // namespace

Result<ScannedBucket> scan_bucket(const Snapshot& snapshot, TableId table, const TokenRange& range,
                                  const Joiner& joiner, const Keep& keep, std::size_t most,
                                  const TokenSize& large_from) {
    ScanRange wanted;
    wanted.tokens = range;
    wanted.table = table;
    auto cursor = snapshot.scan(wanted);
    if (!cursor) return cursor.error();

    ScannedBucket out;
    out.through = range.last;
    TokenSize size;
    for (;;) {
        auto more = (*cursor)->next();
        if (!more) return more.error();
        if (!*more) return out;
        const EntryKey at = (*cursor)->key();
        const bool opens = out.tokens.empty() || out.tokens.back().token != at.token;
        if (opens && out.tokens.size() == most) {
            out.through = at.token - 1;  // above the token before it, so not below 0
            return out;
        }
        auto settled = joiner.settle(table, (*cursor)->entry(), keep);
        if (!settled) return settled.error();
        if (settled->empty()) {
            out.forgot = true;
            continue;
        }
        if (opens) out.tokens.push_back(TokenContent{at.token, {}});
        const Content content = content_of(at.key, *settled, keep.now);
        out.tokens.back().content += content;
        if (opens) size = {0, 0};
        if (content.tombstones != 0) continue;
        size = {size.keys + 1, size.bytes + at.key.size() + settled->size()};
        if (size.keys < large_from.keys && size.bytes < large_from.bytes) continue;
        if (out.large.empty() || out.large.back().token != at.token) out.large.push_back({at.token, Bytes(at.key), {}});
        out.large.back().size = size;
    }
}

}  // namespace ashlar::repair
