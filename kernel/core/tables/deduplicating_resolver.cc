#include "tables/deduplicating_resolver.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "kit/entry_access.h"

namespace ashlar::tables {
namespace {

Error malformed_records() {
    return fail(Code::corrupt, "the entry's request ID records are malformed");
}

/// Whether the request that created `version` also created another version that has since been replaced. `held` has the
/// sorted hashes of the dots that the entry still stores.
bool is_duplicate(const Version& version, const RequestRecords& records, const std::vector<std::uint64_t>& held) {
    if (version.kind != VersionKind::value || !version.request.given()) return false;
    const std::uint64_t fingerprint = fingerprint_of(version.request, false, version.value);
    for (std::size_t i = 0; i < records.size(); ++i)
        if (records[i].fingerprint == fingerprint && !std::ranges::binary_search(held, records[i].dot_hash()))
            return true;
    return false;
}

/// The facts about the plugin's updated entry that update() needs.
struct MadeEntry {
    std::size_t versions = 0, values = 0;
    /// The dot of the new version, which a resolver with per-key counters chooses itself. A retry may have none.
    std::optional<Dot> dot;
};

MadeEntry look_through(View plain, const Change& change) {
    MadeEntry out;
    kit::for_each_version(plain, [&](const Version& version) {
        ++out.versions;
        if (version.kind == VersionKind::value) ++out.values;
        if (version.dot.actor == change.dot.actor && version.request == change.request) out.dot = version.dot;
    });
    return out;
}

}  // namespace

Bytes DeduplicatingResolver::without_duplicates(const RequestRecords& records, View plain) const {
    const std::uint64_t versions = records.size() == 0 ? 0 : kit::version_count(plain);
    if (versions < 2) return {};
    std::vector<std::uint64_t> held;
    held.reserve(versions);
    const auto note_dot = [&](const Version& version) { held.push_back(RequestRecord::hash_of(version.dot)); };
    if (!kit::for_each_version(plain, note_dot)) return {};
    std::ranges::sort(held);
    std::vector<Dot> duplicates;  // They are sorted, like the versions.
    kit::for_each_version(plain, [&](const Version& version) {
        if (is_duplicate(version, records, held)) duplicates.push_back(version.dot);
    });
    // Two retried writes can make every version look like a duplicate. All are then kept, or the key would be lost.
    if (duplicates.empty() || duplicates.size() == versions) return {};
    Bytes out = kit::with_tombstones(
        plain, [&](const Dot& dot) { return std::binary_search(duplicates.begin(), duplicates.end(), dot); });
    // The tombstones keep their versions' plugin-specific bytes. If the plugin rejects that entry, the duplicates stay.
    return plugin_.check(out) ? out : Bytes();
}

Result<Bytes> DeduplicatingResolver::update(View held, const Change& change,
                                            const Recording& recording) const noexcept {
    if (!recording.adds && !kit::has_records(held)) return plugin_.update(held, change);
    const RequestRecords records(held);
    // Duplicates are removed twice. Before the update, a duplicate of another CRDT type would make the operation fail.
    // After the update, a version may have become a duplicate because the change replaced the other copy of its write.
    const Bytes cleared = without_duplicates(records, records.plain());
    Result<Bytes> plain = plugin_.update(cleared.empty() ? records.plain() : View(cleared), change);
    if (!plain) return plain;
    MadeEntry made = look_through(*plain, change);
    if (made.versions > 1) {
        if (Bytes single = without_duplicates(records, *plain); !single.empty()) {
            *plain = std::move(single);
            made = look_through(*plain, change);
        }
    }
    // While the key has siblings, all request records are kept, because two siblings may be copies of one write.
    const WallTime horizon = made.values > 1 ? WallTime{0} : recording.horizon;
    if (!recording.adds || !made.dot) return records.changed_before(nullptr, horizon, *plain);
    const NewRecord record{fingerprint_of(change.request, change.remove, change.value), *made.dot, recording.now,
                           recording.in_doubt};
    return records.changed_before(&record, horizon, *plain);
}

Result<Bytes> DeduplicatingResolver::join(View a, View b) const noexcept {
    if (!kit::has_records(a) && !kit::has_records(b)) return plugin_.join(a, b);
    const RequestRecords left(a), right(b);
    if (!left.is_canonical() || !right.is_canonical()) return malformed_records();
    Result<Bytes> plain = plugin_.join(left.plain(), right.plain());
    if (!plain) return plain;
    return left.joined_before(right, *plain);
}

Result<void> DeduplicatingResolver::read(View entry, WallTime now, Reading& reading) const noexcept {
    if (!kit::has_records(entry)) return plugin_.read(entry, now, reading);
    const RequestRecords records(entry);
    // Most entries have a single version, and so are decoded only once.
    Result<void> opened = plugin_.read(records.plain(), now, reading);
    if (!opened || reading.versions.size() < 2) return opened;
    const Bytes cleared = without_duplicates(records, records.plain());
    if (cleared.empty()) return opened;
    opened = plugin_.read(cleared, now, reading);
    kit::redirect_values(reading, cleared, records.plain());
    return opened;
}

Result<Bytes> DeduplicatingResolver::settle(View entry, const Keep& keep) const noexcept {
    if (!kit::has_records(entry)) return plugin_.settle(entry, keep);
    const RequestRecords records(entry);
    const Bytes cleared = without_duplicates(records, records.plain());
    Result<Bytes> plain = plugin_.settle(cleared.empty() ? records.plain() : View(cleared), keep);
    if (!plain || plain->empty()) return plain;
    return records.before(*plain);
}

Result<void> DeduplicatingResolver::check(View entry) const noexcept {
    if (!kit::has_records(entry)) return plugin_.check(entry);
    const RequestRecords records(entry);
    if (!records.is_canonical()) return malformed_records();
    return plugin_.check(records.plain());
}

}  // namespace ashlar::tables
