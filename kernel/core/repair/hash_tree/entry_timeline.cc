#include "repair/hash_tree/entry_timeline.h"

#include <algorithm>

#include "kit/invariant.h"
#include "kit/serial_entry.h"
#include "tables/table_usage.h"

namespace ashlar::repair {
namespace {

/// Returns the hash, size and next expiry or purge of an entry that has been compacted as of `now`.
Content content_of(View key, View settled, WallTime now) {
    Content content;
    if (settled.empty()) return content;
    content.sum = hash_of(key, settled);
    content.keys = 1;
    // In a serial table, an expired value stays stored, but counts as a tombstone until it is purged.
    if (const auto serial = kit::tag_of(settled) == kit::serial_head.tag ? kit::open_serial(settled) : std::nullopt) {
        if (serial->is_over(now)) {
            content.forgotten = serial->last_time();
            content.tombstones = 1;
            return content;
        }
        if (serial->expires.us != 0) content.expires = serial->expires;
        content.bytes = key.size() + tables::counted_bytes(serial->value);
        return content;
    }
    WallTime newest{0};  // The entry is purged as a whole, once its newest tombstone can be purged.
    kit::EntryWalk walk(kit::without_records(settled));
    for (kit::StoredVersion version; walk.next(version);) {
        if (version.kind == VersionKind::value) content.bytes += tables::counted_bytes(version.value);
        if (version.kind == VersionKind::value && version.expires > now)
            content.expires = std::min(content.expires, version.expires);
        if (version.kind != VersionKind::value)
            newest = std::max(newest, version.kind == VersionKind::removed ? version.wall : version.expires);
    }
    if (content.bytes != 0) {
        content.bytes += key.size();
    } else {
        content.forgotten = newest;
        content.tombstones = 1;
    }
    return content;
}

/// Whether a stored entry holds any value, expired or not. Entries of serial tables are ignored, and so are values with
/// negative times, which only a faulty peer can send.
bool has_value_at_time_zero(View entry) {
    if (kit::tag_of(entry) == kit::serial_head.tag) return false;
    kit::EntryWalk walk(kit::without_records(entry));
    for (kit::StoredVersion version; walk.next(version);)
        if (version.kind == VersionKind::value && version.wall.us >= 0 && version.expires.us >= 0) return true;
    return false;
}

}  // namespace

Result<EntryTimeline> timeline_of(const Joiner& joiner, TableId table, View key, View entry) {
    Keep keep{WallTime{0}, WallTime{0}};
    auto settled = joiner.settle(table, entry, keep);
    if (!settled) return settled.error();
    // Replicas with equal hashes count as in sync, so a hash that omits data could let that data be purged or dropped.
    if (settled->empty())
        kit::invariant(!has_value_at_time_zero(entry), "every stored value counts in the hash of its range");
    else
        kit::invariant(kit::tag_of(*settled) == kit::tag_of(entry),
                       "an entry is hashed as a whole entry of its resolver");
    Content content = content_of(key, *settled, keep.now);
    EntryTimeline timeline{content.totals(), {}};
    while (content.expires != no_moment || (content.forgotten != no_moment && keep.forget_before.us == 0)) {
        Transition transition{Transition::Kind::expiry, content.expires, {}};
        if (content.expires != no_moment) {
            keep.now = content.expires;
        } else {
            transition = {Transition::Kind::purge, content.forgotten, {}};
            keep.forget_before = WallTime{content.forgotten.us + 1};
        }
        settled = joiner.settle(table, entry, keep);
        if (!settled) return settled.error();
        const Content next = content_of(key, *settled, keep.now);
        transition.delta = next.totals() - content.totals();
        timeline.transitions.push_back(transition);
        content = next;
    }
    return timeline;
}

}  // namespace ashlar::repair
