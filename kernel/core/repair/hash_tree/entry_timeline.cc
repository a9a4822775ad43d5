#include "repair/hash_tree/entry_timeline.h"

#include "kit/entry_access.h"
#include "kit/invariant.h"
#include "tables/table_usage.h"

namespace ashlar::repair {
namespace {

/// Returns the hash, size and next expiry or purge of an entry that has been compacted as of `now`.
Content content_of(View key, View settled, WallTime now) {
    Content content;
    if (settled.empty()) return content;
    content.sum = hash_of(key, settled);
    content.keys = 1;
    const kit::EntrySummary summary = kit::summary_of(settled, now);
    if (summary.values == 0) {
        content.forgotten = summary.end;
        content.tombstones = 1;
        return content;
    }
    if (summary.next_expiry.us != 0) content.expires = summary.next_expiry;
    content.bytes = key.size() + summary.value_bytes + summary.values * tables::value_overhead_bytes;
    return content;
}

/// Whether a stored entry holds any value, expired or not. Values with negative times are ignored, because only a
/// faulty peer can send them.
bool has_value_at_time_zero(View entry) {
    bool found = false;
    kit::for_each_version(entry, [&](const Version& version) {
        found = found || (version.kind == VersionKind::value && version.wall.us >= 0 && version.expires.us >= 0);
    });
    return found;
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
