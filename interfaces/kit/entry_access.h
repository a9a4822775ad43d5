// What the kernel and the storage engines read from an entry without asking its resolver.
//
// ashlar/conflict_resolver.h states what a resolver must guarantee for these answers to be right. Every function
// accepts an entry as it is stored, with or without request records, and none of them interprets a version's `extra`
// bytes, except those of a serial entry. They may be called on any thread, and are safe on malformed bytes.
//
// These functions of kit/entry.h belong to the same set: resolver_tag(), tag_of(), actors_in(), has_records(),
// without_records() and with_expiry().
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>

#include "kit/entry.h"
#include "kit/serial_entry.h"
#include "kit/single_version.h"

namespace ashlar::kit {

/// Returns the version of the resolver's own format in which the entry is written.
inline std::uint8_t format_of(View entry) {
    return EntryWalk(without_records(entry)).head().format;
}

/// Returns the entry's causal context (kit/context.h), or no bytes if it is malformed.
inline View context_in(View entry) {
    return EntryWalk(without_records(entry)).context();
}

/// Returns the number of stored versions, including tombstones, without decoding them.
inline std::uint64_t version_count(View entry) {
    return EntryWalk(without_records(entry)).left();
}

/// Calls `visit` with each stored version in the order of the dots, and returns whether the entry is well-formed.
/// Unlike ConflictResolver::read, it hides nothing, and an expired value is a value until settle() has met it.
template <class Visit>
bool for_each_version(View entry, Visit&& visit) {
    EntryWalk walk(without_records(entry));
    for (StoredVersion stored; walk.next(stored);)
        visit(Version{stored.kind, stored.value, stored.dot, stored.wall, stored.expires, stored.request});
    return walk.ok();
}

/// Whether any stored version is a value. This is has_value() with a shortcut for the typical entry.
inline bool stores_value(View entry) {
    const SingleVersion single(without_records(entry));
    return single.ok() ? single.is_value() : has_value(entry);
}

/// Whether any stored version has a request ID.
inline bool stores_request_id(View entry) {
    if (const SingleVersion single(without_records(entry)); single.ok()) return single.names_request();
    EntryWalk walk(without_records(entry));
    for (StoredVersion version; walk.next(version);)
        if (version.request.given()) return true;
    return false;
}

/// How much an entry holds, and when ConflictResolver::settle will change that.
struct EntrySummary {
    bool is_well_formed = true;     ///< If not, the other fields describe the versions before the first bad byte.
    std::uint64_t values = 0;       ///< An entry without values is a tombstone.
    std::uint64_t value_bytes = 0;  ///< The total size of those values.
    WallTime next_expiry{0};        ///< The earliest time after `now` at which a value expires, or 0 if none does.
    /// Once all its values have expired, the entry is purged if Keep::forget_before is later than this time.
    WallTime end{0};
};

/// An expired value counts as a value until settle() has turned it into a tombstone. In a serial entry, which only the
/// key's leader may rewrite, it counts as a tombstone as soon as it has expired at `now`.
inline EntrySummary summary_of(View entry, WallTime now) {
    if (const auto serial = tag_of(entry) == serial_head.tag ? open_serial(entry) : std::nullopt) {
        if (serial->is_over(now)) return {.end = serial->last_time()};
        return {true, 1, serial->value.size(), serial->expires, serial->last_time()};
    }
    EntrySummary out;
    EntryWalk walk(without_records(entry));
    for (StoredVersion version; walk.next(version);) {
        out.end = std::max(out.end, version.kind == VersionKind::removed ? version.wall : version.expires);
        if (version.kind != VersionKind::value) continue;
        ++out.values;
        out.value_bytes += version.value.size();
        if (version.expires > now && (out.next_expiry.us == 0 || version.expires < out.next_expiry))
            out.next_expiry = version.expires;
    }
    out.is_well_formed = walk.ok();
    return out;
}

/// Returns the entry, without its request records, with a tombstone in place of each version whose dot satisfies
/// `is_chosen`. A tombstone keeps the version's timestamp and `extra` bytes. Returns no bytes for a malformed entry.
template <class IsChosen>
Bytes with_tombstones(View entry, IsChosen&& is_chosen) {
    std::optional<EntryParts> parts = open_entry(without_records(entry));
    if (!parts) return {};
    for (StoredVersion& version : parts->versions)
        if (is_chosen(version.dot))
            version = StoredVersion{version.dot, VersionKind::removed, version.wall, {}, {}, version.extra, {}};
    return write_entry(parts->head, parts->context, parts->versions);
}

/// Redirects the values of a reading of `copy`, which with_tombstones() made of `original`, to the same bytes in
/// `original`. The reading then outlives the copy.
inline void redirect_values(Reading& reading, View copy, View original) {
    const auto redirect = [](View& view, View from, View to) {
        const std::less_equal<const char*> at_most;
        if (!view.empty() && at_most(from.data(), view.data()) &&
            at_most(view.data() + view.size(), from.data() + from.size()))
            view = to.substr(static_cast<std::size_t>(view.data() - from.data()), view.size());
    };
    EntryWalk copied(copy), lasting(without_records(original));
    for (StoredVersion from, to; copied.next(from) && lasting.next(to);) {
        for (Version& version : reading.versions) {
            redirect(version.value, from.value, to.value);
            redirect(version.value, from.extra, to.extra);
        }
    }
}

}  // namespace ashlar::kit
